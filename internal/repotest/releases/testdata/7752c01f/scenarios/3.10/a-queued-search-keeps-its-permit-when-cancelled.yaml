about: A cancelled search keeps its permit, and does not respond, until its queued shard gets a thread.
cluster: {managers: 1, data: 1, workers: 1, latency: 0s, indices: {logs: {shards: 1}}}
groups:
  remote: {node_limit: 1}
  local: {node_limit: 1}
steps:
  - {at: 1s, search: busy, via: m1, size: 0, takes: 5s, expect: 200}
  - {at: 2s, search: left, group: remote, via: m1, size: 0}
  - {at: 3s, end: left}
  - {at: 4s, search: next, group: remote, via: m1, size: 0, expect: 429}
  - {at: 6100ms, search: later, group: remote, via: m1, size: 0, expect: 200}
  # The same holds if the shard is on the coordinator itself.
  - {at: 2s, search: left_here, group: local, via: d1, size: 0}
  - {at: 3s, end: left_here}
  - {at: 4s, search: next_here, group: local, via: d1, size: 0, expect: 429}
  - {at: 6100ms, search: later_here, group: local, via: d1, size: 0, expect: 200}
