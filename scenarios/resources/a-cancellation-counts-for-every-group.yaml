about: If two groups exceed their resource limits at the same moment, OpenSearch 3.10 counts each cancellation for both.
cluster: {managers: 1, data: 1, indices: {logs: {takes: 30s, memory: 0.2}}}
groups:
  g: {resource_limits: {memory: 0.1}}
  h: {resource_limits: {memory: 0.1}}
steps:
  - {at: 1200ms, search: one, group: g, via: d1, expect: 500}
  - {at: 1200ms, search: two, group: h, via: d1, expect: 500}
expect:
  - stats.d1.g.total_cancellations == 2
breaks:
  3.10: [stats_match]
under:
  3.11: [stats.d1.g.total_cancellations == 1]
  reviewed: [stats.d1.g.total_cancellations == 1]
  submitted: [stats.d1.g.total_cancellations == 1]
