about: A node rejoins automatically after a partition, even if gossip had given up on it.
cluster: {indices: {logs: {shards: 3}}}
groups:
  g: {node_limit: 10}
load:
  steady: {group: g, via: [m1, d1], every: 100ms, for: 2m, timeout: 500ms}
steps:
  - {at: 10s, link: [d3, rest], loss: 1, for: 80s, id: cut}   # gossip gives up after 30s
  - {at: 60s, expect: [state.m1.members == 5, state.d3.members < 6]}
  - {at: 60s, search: part, group: g, via: m1, expect: [200, "shards.failed_nodes == [d3]"]}
  - {after: cut, at: 10s, expect: [state.m1.members == 6, state.d1.members == 6, state.d3.members == 6]}
  - {after: cut, at: 10s, search: whole, group: g, via: m1, expect: [200, shards.failed == 0]}
  - {after: cut, at: 10s, search: from3, group: g, via: d3, expect: [200, shards.failed == 0]}
expect:
  - load.steady.served == load.steady.sent   # with partial results during the partition
  - load.steady.latency.max < 600ms
