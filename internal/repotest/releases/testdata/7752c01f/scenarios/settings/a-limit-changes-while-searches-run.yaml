about: Lowering or raising a limit applies to new searches immediately and does not interrupt running ones.
groups: {g: {node_limit: 3}}
steps:
  - {at: 1s, search: short, group: g, takes: 3s, expect: 200}
  - {at: 1s, search: long, group: g, takes: 9s, expect: 200}
  - {at: 2s, put_group: g, node_limit: 1, expect: 200}
  - {at: 3s, search: early, group: g, expect: 429}
  - {after: short, search: still, group: g, expect: 429}
  - {at: 6s, put_group: g, node_limit: 2, expect: 200}
  - {at: 7s, search: raised, group: g, expect: 200}
