about: A node stops throttling as soon as the cluster state that sets WLM to monitor_only is visible.
groups:
  g: {node_limit: 1}
explore:
  node: m1
  before:
    - {search: first, group: g, hold: true}   # holds the only permit
  actors:
    change: [{put_group: mark}, {put_settings: {wlm.workload_group.mode: monitor_only}}]
    second: [{get_groups: saw, local: true}, {search: second, group: g}]
  together: [change]
  observe:
    second: second.status
    permit: second.permit
    counted: stats.g.total_throttled
    late: mark in saw.groups and second.status == 429
expect:
  - not late
  - not permit
  - never: second == 200 and counted > 0
  - sometimes: second == 429 and counted == 1
  - sometimes: second == 200
