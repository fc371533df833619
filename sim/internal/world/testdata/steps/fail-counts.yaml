about: counting a rejection fails
groups: {late: {node_limit: 1}}
steps:
  - {at: 1s, search: first, group: late, takes: 5s}
  - {at: 2s, fail: counts, node: m1, group: late, for: 2s}
  - {at: 3s, search: second, group: late, expect: 429}
  - {at: 5s, search: third, group: late, expect: 429}
expect:
  - stats.m1.late.total_throttled == 1 and outcomes.m1.late.uncounted == 1
