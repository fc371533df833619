about: Lowering a limit lets running searches finish, and they count against the new limit.
groups: {g: {node_limit: 2}}
steps:
  - {at: 1s, search: short, group: g, takes: 3s, expect: 200}
  - {at: 1s, search: long, group: g, takes: 6s, expect: 200}
  - {at: 2s, put_group: g, node_limit: 1, expect: 200}
  - {after: short, search: early, group: g, expect: 429}
  - {after: long, search: late, group: g, expect: 200}
