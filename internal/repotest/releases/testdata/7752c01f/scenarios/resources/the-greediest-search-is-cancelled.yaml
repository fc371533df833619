about: When a group exceeds its CPU limit, its most expensive search is cancelled and a cheaper one finishes.
cluster:
  processors: 4
  data: 1
  indices: {logs: {takes: 30s, cpu: 1}, small: {takes: 5s, cpu: 0.1}}
groups:
  heavy: {resource_limits: {cpu: 0.25}}
steps:
  - {at: 1s, search: greedy, group: heavy, index: logs, via: d1, expect: [500, took < 2s]}
  - {at: 1s, search: modest, group: heavy, index: small, via: d1, expect: 200}
expect:
  - greedy.error.type == "search_phase_execution_exception"
  - stats.d1.heavy.total_cancellations == 1
