about: With counters in an unsynchronized map, a search throttled while a group is being created is missing from the stats.
switches: {counters: plain}
groups: {busy: {node_limit: 1}}
steps:
  - {at: 1s, search: first, group: busy, takes: 5s, expect: 200}
  - {at: 2s, delay: wlm.map_write_begin, node: m1, for: 3s}    # m1 stalls while registering the new group
  - {at: 2s, put_group: other}
  - {at: 3s, search: second, group: busy}
expect:
  - second.status == 429                                       # the limit still holds
  - fails: stats.m1.busy.total_throttled == 1
under:
  submitted:
    - fails: second.status == 429
