about: With count_failure=swallows_rejection, a search over the limit is admitted if its 429 cannot be counted.
switches: {count_failure: swallows_rejection}
groups:
  g: {node_limit: 1}
steps:
  - {at: 1s, search: first, group: g, takes: 3s, expect: [200, permit]}
  - {at: 2s, fail: counts, node: m1, for: 1s}
  - {at: 2500ms, search: second, group: g, expect: [200, not permit]}   # should be 429
  - {at: 3500ms, search: third, group: g, expect: 429}
