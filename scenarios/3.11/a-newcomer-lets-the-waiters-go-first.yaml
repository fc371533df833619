about: During the registration lag of a raised limit, the next search of the bucket gives the new permit to the oldest waiter.
# Without that search, the waiter would get its permit at the next sweep, which is slow here.
profile: "3.11"
cluster: {managers: 1, data: 1, settings: {wlm.workload_group.enforcement_interval: 60000}}
groups: {g: {node_limit: 1, queue: 5}}
steps:
  - {at: 1s, search: holder, group: g, via: d1, takes: 20s, expect: 200}
  - {at: 2s, search: waiter, group: g, via: d1, takes: 5s, expect: [200, waited > 3.9s, waited < 4.1s]}
  - {at: 3s, delay: applier.published, node: d1, for: 5s}
  - {at: 4s, put_group: g, node_limit: 2}
  - {at: 6s, search: newcomer, group: g, via: d1, expect: [200, waited > 4.9s]}
