about: With resource_check=counts, a search rejected by a resource limit is counted twice.
switches: {resource_check: counts}
cluster:
  processors: 4
  data: 1
  indices: {logs: {takes: 30s, cpu: 1}}
groups:
  heavy: {resource_limits: {cpu: 0.3}}
steps:
  - {at: 1s, search: first, group: heavy, via: d1, expect: 200}
  - {at: 3s, search: second, group: heavy, via: d1, expect: 429}
expect: [stats.d1.heavy.total_rejections == 2]         # should be 1
