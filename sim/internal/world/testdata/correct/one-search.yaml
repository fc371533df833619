about: One search gets its response. If it kept its shard busy without end, the run must soon fail all the same.
cluster: {nodes: 1, queue: 10, indices: {logs: {shards: 1, takes: 100ms}}}
steps:
  - {at: 1s, search: s}
