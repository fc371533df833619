about: the pages of a scroll
switches: {scroll: charged}
groups: {late: {node_limit: 1}}
steps:
  - {at: 1s, search: first, group: late, scroll: 1m, size: 2, via: d1, expect: [200, permit]}
  - {at: 2s, search: second, group: late, page_of: first, via: d2, expect: [200, permit, node == d2]}
  - {at: 3s, search: other, group: late, via: d2, takes: 3s}
  - {at: 4s, search: third, group: late, page_of: first, via: d2, expect: 429}
  - {at: 5s, search: free, page_of: first, via: d2, expect: [200, not permit]}
  - {at: 5s, search: again, group: late, page_of: first, via: d1, expect: 200}
expect:
  - again.shards.successful > 0 and first.shards.total == again.shards.total
