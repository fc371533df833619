about: Switching from a per-group to a per-user limit starts with empty buckets, so concurrency can temporarily exceed the limit.
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: old, user: alice, group: g, takes: 5s, expect: 200}
  - {at: 2s, put_group: g, by: username, expect: 200}
  - {at: 3s, search: new, user: alice, group: g, takes: 5s, expect: 200}
  - {at: 4s, expect: permits.m1.g.held == 2}
  - {at: 4s, search: full, user: alice, group: g, expect: 429}
