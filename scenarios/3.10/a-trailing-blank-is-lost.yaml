about: OpenSearch trims the spaces around usernames, so "bob ", " bob" and "bob" share a bucket.
groups: {g: {node_limit: 1, by: username}}
steps:
  - {at: 1s, search: first, user: "bob ", group: g, takes: 3s, expect: 200}
  - {at: 2s, search: second, user: bob, group: g}
  - {at: 3s, search: third, user: " bob", group: g}
expect:
  - fails: second.status == 200
  - fails: third.status == 200
under:
  reviewed:
    - second.status == 200 and third.status == 200
  submitted:
    - fails: second.status == 200
    - third.status == 200
