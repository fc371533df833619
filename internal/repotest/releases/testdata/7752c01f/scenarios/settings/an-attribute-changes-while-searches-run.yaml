about: When a group switches between per-group and per-user limits, each running search keeps its permit in its original bucket.
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: old, user: alice, group: g, takes: 9s, expect: 200}
  - {at: 2s, put_group: g, by: username, expect: 200}
  - {at: 3s, search: new, user: alice, group: g, takes: 2s, expect: 200}
  - {at: 4s, search: full, user: alice, group: g, expect: 429}
  - {at: 6s, put_group: g, by: group, expect: 200}
  - {at: 7s, search: back, user: bob, group: g, expect: 429}   # "old" still holds the group's permit
  - {after: old, search: last, user: bob, group: g, expect: 200}
