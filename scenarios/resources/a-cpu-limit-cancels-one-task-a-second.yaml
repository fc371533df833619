about: OpenSearch 3.10 compares a task's CPU usage in cores with the excess as a fraction of the node, so it cancels one task a second.
# A node_limit bounds how long that takes: group capped is within its CPU limit again after one cancellation.
cluster: {managers: 1, data: 1, processors: 16, indices: {logs: {takes: 30s, cpu: 1}}}
groups:
  heavy: {resource_limits: {cpu: 0.1}}
  capped: {resource_limits: {cpu: 0.1}, node_limit: 2}
load:
  batch: {group: heavy, index: logs, via: d1, burst: 8, from: 1200ms, allow_no_effect: true}
  later: {group: capped, index: logs, via: d1, burst: 8, from: 15s, allow_no_effect: true}
steps:
  - {at: 5s, search: during, group: heavy, via: d1, takes: 1ms}
  - {at: 12s, search: after, group: heavy, via: d1, takes: 1ms, expect: 200}
  - {at: 18800ms, search: recovered, group: capped, via: d1, takes: 1ms, expect: 200}
expect:
  - during == 429                                      # four seconds after the burst, the group is still over its limit
  - stats.d1.heavy.total_cancellations == 7
  - stats.d1.capped.total_cancellations == 1
under:
  3.11: [during == 200]
  reviewed: [during == 200]
  submitted: [during == 200]
