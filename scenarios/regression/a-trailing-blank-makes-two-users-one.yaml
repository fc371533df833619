about: With principal_join=unit_separator, users "bob " and "bob" share a bucket.
switches: {principal_join: unit_separator}   # names are trimmed when the principal is parsed
groups:
  g: {node_limit: 1, by: username}
explore:
  node: m1
  actors:
    bob: [{search: bob, user: bob, group: g}]
    blank: [{search: blank, user: "bob ", group: g}]
    inner: [{search: inner, user: "b ob", group: g, expect: 200}]   # a space inside the name is kept
expect:
  - fails: bob == 200 and blank == 200
  - sometimes: bob == 429 and blank == 200
  - sometimes: bob == 200 and blank == 429
