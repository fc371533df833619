about: Once a node reaches node_limit, further searches acquire permits from the cluster-wide shared_limit.
groups:
  g: {node_limit: 1, shared_limit: 1}
steps:
  - {at: 1s, search: own1, group: g, via: d1, takes: 5s, expect: [200, permit]}
  - {at: 1s, search: own2, group: g, via: d2, takes: 5s, expect: [200, permit]}
  - {at: 2s, search: over, group: g, via: d1, takes: 5s, expect: [200, permit]}
  - at: 3s
    search: full
    group: g
    via: d2
    expect: [429, error.reason contains "reached its per-node limit of 1 and shared limit of 1 concurrent requests"]
  - {at: 8s, search: again, group: g, via: d2, takes: 1s, expect: [200, permit]}   # the earlier searches have finished
