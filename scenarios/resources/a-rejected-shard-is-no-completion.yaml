about: A shard task that a resource limit rejects counts in total_rejections, and not in total_completions.
cluster: {managers: 1, data: 1, processors: 4, indices: {logs: {takes: 30s, cpu: 1}}}
groups: {heavy: {resource_limits: {cpu: 0.3}}}
steps:
  - {at: 1s, search: first, group: heavy, via: m1, expect: 200}
  - {at: 4s, search: late, group: heavy, via: m1, takes: 1ms, expect: 429}
expect:
  - stats.d1.heavy.total_rejections == 1
  - stats.d1.heavy.total_completions == 1              # the shard task of search first
under:
  reviewed: [stats.d1.heavy.total_completions == 2]
  submitted: [stats.d1.heavy.total_completions == 2]
