about: A partitioned node's shared permits are granted to other searches while its own are still running.
cluster:
  indices: {logs: {shards: 3}, local: {shards: 1}}   # the only shard of "local" is on d1
groups: {g: {shared_limit: 1}}
steps:
  - {at: 5s, search: long, index: local, group: g, via: d1, takes: 1m, expect: 200}
  - {at: 6s, search: refused, group: g, via: m2, expect: 429}
  - {at: 10s, link: [[d1], rest], loss: 1, for: 45s}
  - {at: 40s, search: early, group: g, via: m2, expect: 429}   # d1 is removed after 33 s
  - {at: 45s, search: second, group: g, via: m2, expect: [200, permit]}
