about: The shard tasks of a crashed coordinator end as soon as its connections close.
cluster: {coordinators: 2, data: 1, workers: 1, indices: {logs: {shards: 1}}}
steps:
  - {at: 2s, search: first, via: c1, takes: 20s}
  - {at: 2100ms, crash: c1}
  - {at: 2200ms, search: next, via: c2, takes: 10ms, expect: [200, took < 100ms]}
