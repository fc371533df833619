about: When a data node crashes, searches promptly return partial results or fail, instead of holding permits until they time out.
cluster: {indices: {logs: {shards: 6, takes: 200ms}}}
groups:
  g: {node_limit: 30}
load:
  steady: {group: g, via: m1, every: 20ms, for: 20s}
  strict: {group: g, via: d1, every: 100ms, for: 20s, allow_partial: false}
steps:
  - {at: 8s, crash: d3, for: 5s, id: down}
  - {at: 10s, search: part, group: g, expect: [200, shards.failed == 2, "shards.failed_nodes == [d3]"]}
  - {after: down, at: 5s, search: whole, group: g, expect: [200, shards.failed == 0]}
expect:
  - load.steady.served == load.steady.sent
  - load.steady.latency.max < 2s
  - load.strict.failed > 30 and load.strict.failed < 110   # those sent while d3 was down
