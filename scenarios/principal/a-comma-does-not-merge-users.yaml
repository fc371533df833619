about: Users "a,b" and "a" have separate buckets.
groups: {g: {node_limit: 1, by: username}}
steps:
  - {at: 1s, search: first, user: "a,b", group: g, takes: 3s, expect: 200}
  - {at: 2s, search: second, user: a, group: g}
  - {at: 3s, search: third, user: "a,b", group: g, expect: 429}   # that user's own bucket is full
expect:
  - second.status == 200
under:
  submitted:
    - fails: second.status == 200
