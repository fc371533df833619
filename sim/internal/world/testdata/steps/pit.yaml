about: a point in time
switches: {scroll: charged}
groups: {late: {node_limit: 1}}
steps:
  - {at: 1s, search: holder, group: late, via: d1, takes: 5s}
  - {at: 2s, open_pit: point, index: logs, keep_alive: 1m, via: d1, expect: [200, successful, node == d1]}
  - {at: 3s, search: full, group: late, pit: point, via: d1, expect: 429}
  - {at: 3s, search: elsewhere, group: late, pit: point, via: d2, expect: [200, permit, shards.successful > 0]}
  - {at: 4s, end: point, via: d2, expect: [200, successful]}
  - {at: 5s, search: over, group: late, pit: point, via: d2, expect: [404, not permit]}
  - {at: 6s, end: point, expect: [200, successful]}
  - {at: 10s, open_pit: short, keep_alive: 2s, expect: successful}
  - {at: 11s, search: renews, pit: short, expect: 200}
  - {at: 20s, search: expired, pit: short, expect: 404}
expect:
  - elsewhere.shards.total == holder.shards.total
  - outcomes.d2.failed == 1
