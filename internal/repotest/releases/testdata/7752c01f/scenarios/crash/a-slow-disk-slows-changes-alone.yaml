about: A slow disk delays cluster state updates but not searches.
cluster: {data: 2, latency: 1ms}
groups:
  g: {node_limit: 5}
load:
  steady: {group: g, every: 50ms, for: 40s}
steps:
  - {at: 1s, lead: m1}
  - {at: 5s, put_group: g, node_limit: 4, expect: [200, took < 100ms]}
  - {at: 10s, delay: disk, node: m1, by: 300ms..400ms, for: 10s}
  - {at: 11s, put_group: g, node_limit: 3, expect: [200, took > 300ms]}
  - {at: 25s, delay: disk, node: d2, by: 300ms..400ms, for: 10s}
  - {at: 26s, put_group: g, node_limit: 6, expect: [200, took > 300ms]}   # returns once every node has applied it
expect:
  - load.steady.served == load.steady.sent
  - load.steady.latency.max < 50ms
