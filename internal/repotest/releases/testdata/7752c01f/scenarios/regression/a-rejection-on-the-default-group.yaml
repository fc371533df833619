about: With missing_counters=default_group, a new group's throttled search can be counted against DEFAULT_WORKLOAD_GROUP.
switches: {missing_counters: default_group}   # the fallback for a group with no counters yet
groups: {other: {node_limit: 1}}   # so that "late" is not the cluster's first limit
explore:
  node: m1
  actors:
    update: [{put_group: late, node_limit: 1}]
    first: [{search: first, group: late, hold: true}]
    second: [{search: second, group: late}]
  observe: {default: stats.DEFAULT_WORKLOAD_GROUP.total_throttled}
expect:
  - fails: default == 0
  - sometimes: default == 0   # when the group's own counters exist in time
