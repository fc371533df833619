about: Unlike OpenSearch, fast failure detection ends a cancelled search if the node with its queued shard stops responding.
cluster: {failure_detection: fast, managers: 1, data: 1, workers: 1, indices: {logs: {shards: 1}, gone: {}}}
groups: {g: {node_limit: 1}}
steps:
  - {at: 0s, delete_index: gone, expect: 200}
  - {at: 1s, search: busy, via: d1, size: 0, takes: 9s, expect: 200}
  - {at: 2s, search: left, group: g, via: m1, size: 0}
  - {at: 3s, end: left}
  - {at: 4s, search: held, group: g, via: m1, index: gone, expect: 429}
  - {at: 5s, link: [[m1], rest], loss: 1, for: 500ms}
  - {at: 5300ms, search: free, group: g, via: m1, index: gone, expect: 404}   # admitted
