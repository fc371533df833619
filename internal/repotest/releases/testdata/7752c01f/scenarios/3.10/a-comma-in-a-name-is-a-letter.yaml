about: A comma is an ordinary character in a username, so the 429 for user "a,b" gives the full name.
groups: {g: {node_limit: 1, by: username}}
steps:
  - {at: 1s, search: first, user: "a,b", group: g, takes: 3s, expect: 200}
  - {at: 2s, search: second, user: "a,b", group: g, expect: 429}
expect:
  - second.error.reason contains "username [a,b]"
under:                                                         # these profiles omit the username
  reviewed:
    - fails: second.error.reason contains "username [a,b]"
  submitted:
    - fails: second.error.reason contains "username [a,b]"
