about: When one cluster state both enables WLM and adds a group, the setting takes effect before the group is visible.
cluster: {settings: {wlm.workload_group.mode: monitor_only}}
groups:
  other: {node_limit: 1}   # so that "late" is not the cluster's first limit
explore:
  node: m1
  actors:
    change: [{put_settings: {wlm.workload_group.mode: enabled}}, {put_group: late, node_limit: 1, expect: 200}]
    first: [{get_groups: saw, local: true}, {search: first, group: late, hold: true}]
    second: [{search: second, group: late}]
  together: [change]   # as when a lagging node installs a snapshot
  observe:
    first: first.permit
    second: second.status
    permit: second.permit
    free: late in saw.groups and first.status == 200 and not first.permit
expect:
  - not free
  - sometimes: first and second == 429
  - sometimes: not first and permit
  - sometimes: not first and second == 200 and not permit
under:
  submitted:   # here a search is admitted if its 429 cannot be counted
    - fails: not free
