about: a point in time while a data node is down
cluster: {managers: 1, data: 2, indices: {logs: {shards: 4}}}
steps:
  - {at: 1s, crash: d2, for: 1m}
  - {at: 40s, open_pit: half, index: logs, keep_alive: 10m, via: d1, expect: [200, not successful]}
  - {at: 41s, search: found, pit: half, via: d1, expect: [200, shards.total == 2, shards.failed == 0]}
  - {at: 42s, open_pit: down, keep_alive: 1m, via: d2, expect: [0, not successful]}
  - {at: 43s, end: half, expect: [200, successful]}
