about: Nodes return from a partition with old suspicions, just as other links become too slow to refute those.
seed: 39
cluster: {managers: 1, data: 6, coordinators: 9, indices: {logs: {shards: 6, replicas: 0}}}
steps:
  - {at: 20s, search: a1, via: c1, takes: 35s}
  - {at: 20s, search: a2, via: c2, takes: 35s}
  - {at: 20s, search: a3, via: c3, takes: 35s}
  - {at: 20s, search: a4, via: c4, takes: 35s}
  - {at: 20s, search: a5, via: c5, takes: 35s}
  - {at: 20s, search: a6, via: c6, takes: 35s}
  - {at: 21s, link: [[c7, c8, c9], rest], loss: 1, for: 19s}
  - {at: 40s, link: [[c1, c2, c3, c4, c5, c6], [d1, d2, d3, d4, d5, d6]], latency: 49ms, for: 12s}
