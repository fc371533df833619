about: A write is not delayed by a node that has returned after a long absence.
cluster: {managers: 3, data: 2}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, crash: d2, for: 25s}
  - {at: 27s, put_group: g, node_limit: 2, via: d1, expect: [200, took < 2s]}
