about: If a full search queue rejects one shard of a scroll's page, every later page counts that shard as failed.
cluster: {managers: 1, data: 2, workers: 1, queue: 1, latency: 0s, indices: {logs: {shards: 2}, busy: {shards: 1}}}
steps:
  - {at: 1s, search: first, index: logs, scroll: 5m, size: 1, expect: [200, shards.failed == 0]}
  - {at: 4s, search: running, index: busy, size: 0, takes: 3s}
  - {at: 5s, search: waiting, index: busy, size: 0, takes: 1s}
  - {at: 6s, search: rejected, page_of: first, expect: [200, shards.failed == 1]}
  - {at: 10s, search: later, page_of: first, expect: [200, shards.total == 2, shards.failed == 1]}
  - {at: 11s, search: still, page_of: first, expect: [200, shards.total == 2, shards.failed == 1]}
