about: An owner that has yet to learn of a new coordinator keeps that node's permits.
cluster: {data: 1}
groups: {g: {shared_limit: 1}}
steps:
  - {at: 5s, delay: applier.received, node: d1, for: 10s}
  - {at: 6s, put_group: other, node_limit: 1}
  - {at: 7s, join: c1}
  - {at: 10s, search: long, via: c1, group: g, takes: 30s, expect: [200, permit]}
  - {at: 12s, search: a, via: m1, group: g, expect: 429}
  - {at: 20s, search: b, via: m1, group: g, expect: 429}
