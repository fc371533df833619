about: A partitioned cluster manager keeps the old limit, and applies its pending update only when the partition heals.
cluster: {settings: {cluster.publish.timeout: 2m}}
groups: {g: {node_limit: 2}}
load:
  waiting: {group: g, via: m1, burst: 2, from: 7s, takes: 10ms}
steps:
  - {at: 500ms, lead: m1}
  - {at: 5s, delay: applier.received, node: d1, for: 50s}      # m1 applies updates last, so it waits for d1
  - {at: 5s, put_group: g, node_limit: 1, via: m2, allow_no_effect: true}   # 503 here, but a late 200 in OpenSearch
  - {at: 8s, link: [m1, rest], loss: 1, for: 45s}
  - {at: 30s, expect: state.m2.groups.g.node_limit == 1}
  - {at: 45s, expect: state.m1.groups.g.node_limit == load.waiting.served}   # the limit that the searches met
  - {at: 75s, expect: state.m1.groups.g.node_limit == 1}       # 50 seconds before the timeout
expect:
  - load.waiting.served == 2                                   # still the old limit
under:                                                         # here m1 applies updates first
  reviewed:
    - load.waiting.served == 1
  submitted:
    - load.waiting.served == 1
