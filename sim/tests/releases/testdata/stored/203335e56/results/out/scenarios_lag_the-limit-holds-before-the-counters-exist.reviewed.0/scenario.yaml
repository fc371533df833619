about: A new limit, unless it is the cluster's first, is enforced before its group has counters, and no group counts the 429.
groups: {other: {node_limit: 1}}                              # so that "new" is not the cluster's first limit
steps:
  - {at: 1s, delay: applier.published, node: d1, for: 5s}      # d1 has the new group but not its counters
  - {at: 1s, put_group: new, node_limit: 1}
  - {at: 2s, search: first, group: new, via: d1, takes: 3s, expect: 200}
  - {at: 3s, search: second, group: new, via: d1, expect: 429}
expect:
  - stats.d1.new.total_throttled == 0                          # the 429 is never counted
  - stats.d1.DEFAULT_WORKLOAD_GROUP.total_throttled == 0
under:
  submitted:
    - fails: stats.d1.DEFAULT_WORKLOAD_GROUP.total_throttled == 0
