about: If a group without counters used those of the default group, a new group's refusals would be counted there.
groups: {other: {node_limit: 1}}                              # new has not the first limit of the cluster
steps:
  - {at: 1s, delay: applier.published, node: d1, for: 5s}      # d1 has the new group, but no counters for it
  - {at: 1s, put_group: new, node_limit: 1}
  - {at: 2s, search: first, group: new, via: d1, takes: 3s, expect: 200}
  - {at: 3s, search: second, group: new, via: d1, expect: 429}
expect:
  - stats.d1.DEFAULT_WORKLOAD_GROUP.total_throttled == 0
under:
  submitted:
    - fails: stats.d1.DEFAULT_WORKLOAD_GROUP.total_throttled == 0
