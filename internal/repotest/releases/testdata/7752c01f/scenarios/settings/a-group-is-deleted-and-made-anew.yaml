about: A group that is deleted and re-created starts with an empty bucket, unaffected by searches of the old group.
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: old, group: g, takes: 5s, expect: 200}
  - {at: 2s, delete_group: g, expect: 200}
  - {at: 3s, put_group: g, node_limit: 1, expect: 200}
  - {at: 4s, search: new, group: g, takes: 5s, expect: 200}
  - {after: old, search: full, group: g, expect: 429}          # "new" still holds its permit
  - {after: new, search: last, group: g, expect: 200}
