about: A group created right after WLM is enabled is enforced as soon as it is visible.
cluster: {settings: {wlm.workload_group.mode: monitor_only}}
groups: {other: {node_limit: 1}}   # so that "late" is not the cluster's first limit
explore:
  node: m1
  actors:
    change: [{put_settings: {wlm.workload_group.mode: enabled}}, {put_group: late, node_limit: 1, expect: 200}]
    first: [{search: first, group: late, hold: true}]
    second: [{search: second, group: late}]
  observe: {first: first.permit, second: second.status, permit: second.permit, peak: permits.m1.late.peak}
expect:
  - peak <= 1
  - sometimes: first and second == 429
  - sometimes: not first and permit   # the first search arrived before the group existed
