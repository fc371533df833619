about: A shard response blocked by a one-way partition is delivered when it heals, so the search does not hold its permit forever.
cluster: {data: 2, failure_detection: fast}   # with the default detection, the open connection keeps the response
groups:
  g: {node_limit: 1}
steps:
  - {at: 1s, search: cut, group: g, via: d2, takes: 500ms, expect: [200, took > 12s, took < 20s]}
  - {at: 1200ms, link: [d1, d2], loss: 1, one_way: true, for: 12s}
