about: a multi-search
groups: {late: {node_limit: 1}}
steps:
  - {at: 1s, search: one, searches: 3, max_concurrent: 1, group: late, takes: 1s, expect: [200, "all(items, .status == 200)", took > 3s]}
  - {at: 10s, search: three, searches: 3, group: late, index: logs, via: d1, takes: 1s, expect: [200, "count(items, .status == 429) == 2"]}
expect:
  - three.items[0].node == d1 and three.items[2].took == three.took
  - outcomes.m1.completed == 3 and outcomes.d1.throttled == 2
