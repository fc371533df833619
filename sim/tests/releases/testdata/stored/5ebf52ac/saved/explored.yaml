about: A new limit, unless it is the cluster's first, is enforced before its counters exist, and its 429s never count against the default group.
explore:
  node: m1
  before:
    - {put_group: other, node_limit: 1}          # so that "late" is not the cluster's first limit
  actors:
    update: [{put_group: late, node_limit: 1}]   # enforced before it has counters
    first: [{search: first, group: late, hold: true}]
    second: [{search: second, group: late}]
  observe:
    second: second.status
    group: stats.late.total_throttled
    default: stats.DEFAULT_WORKLOAD_GROUP.total_throttled
expect:
  - never: default > 0
  - sometimes: second == 429 and group == 1
  - sometimes: second == 429 and group == 0   # throttled before the counters exist
  - sometimes: second == 200 and group == 1   # the first search was throttled
under:
  submitted:
    - fails: default == 0
    - group + default <= 2
    - sometimes: second == 429 and default == 1
    - sometimes: second == 200 and default == 1
