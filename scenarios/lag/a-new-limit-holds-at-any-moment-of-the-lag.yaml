about: Whenever searches meet a node's registration lag, a new group's limit holds, and its 429 is not charged to the default group.
cluster: {managers: 1, data: 2}
groups: {other: {node_limit: 1}}                          # so that "new" is not the cluster's first limit
steps:
  - {at: 1s, delay: applier.published, node: d1, for: 200ms..800ms}  # d1 has the new group but not its counters
  - {at: 1s, put_group: new, node_limit: 1}
  - {at: 1100ms, search: first, group: new, via: d1, takes: 3s, expect: 200}
  - {at: 1150ms..2s, search: second, group: new, via: d1, expect: 429}  # during the lag, or after it
expect:
  - stats.d1.DEFAULT_WORKLOAD_GROUP.total_throttled == 0
under:
  submitted:                                              # charges it during the lag only
    - stats.d1.DEFAULT_WORKLOAD_GROUP.total_throttled + stats.d1.new.total_throttled == 1
