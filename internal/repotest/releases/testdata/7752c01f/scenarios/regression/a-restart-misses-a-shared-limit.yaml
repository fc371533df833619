about: After all nodes restart, the cluster serves again even if the leader's snapshot predates the first shared limit.
cluster: {managers: 3, data: 1, snapshot_threshold: 20}
steps:
  - {at: 1s, put_group: g, node_limit: 1, every: 100ms, times: 12}   # enough entries for a snapshot
  - {at: 20s, put_group: g, shared_limit: 1, expect: 200}            # only in the log
  - {at: 21s, crash: all, for: 1s}
  - {at: 35s, search: afterwards, group: g, expect: 200}
