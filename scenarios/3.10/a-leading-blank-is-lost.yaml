about: The security plugin trims leading spaces from usernames, so " bob" and "bob" share a bucket.
groups: {g: {node_limit: 1, by: username}}
steps:
  - {at: 1s, search: first, user: " bob", group: g, takes: 3s, expect: 200}
  - {at: 2s, search: second, user: bob, group: g}
expect:
  - fails: second.status == 200
under:
  reviewed: [second.status == 200]
  submitted: [second.status == 200]
