about: With principal_join=comma, a crafted username consumes another user's permits.
switches: {principal_join: comma}   # joins the username and roles with commas
groups:
  g: {node_limit: 1, by: username}
explore:
  node: m1
  actors:
    bob: [{search: bob, user: bob, group: g}]
    mallory: [{search: mallory, user: "bob,username|eve", group: g}]
expect:
  - fails: bob == 200 and mallory == 200
  - sometimes: bob == 429 and mallory == 200
  - sometimes: bob == 200 and mallory == 429
