about: With scroll=free, scroll pages after the first bypass the limit.
switches: {scroll: free}
groups:
  g: {node_limit: 1}
steps:
  - {at: 1s, search: first, group: g, scroll: 1m, expect: permit}
  - {at: 2s, search: other, group: g, takes: 5s, expect: permit}
  - {at: 3s, search: page, group: g, page_of: first, expect: [200, not permit]}   # should be 429
  - {at: 3s, search: new, group: g, expect: 429}
