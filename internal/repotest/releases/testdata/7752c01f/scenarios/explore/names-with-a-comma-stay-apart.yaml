about: A username crafted with a comma cannot consume another user's permits.
groups:
  g: {node_limit: 1, by: username}
explore:
  node: m1
  actors:
    bob: [{search: bob, user: bob, group: g}]
    mallory: [{search: mallory, user: "bob,username|eve", group: g}]
expect:
  - bob == 200 and mallory == 200
under:
  submitted:
    - fails: bob == 200 and mallory == 200
    - sometimes: bob == 429 and mallory == 200
    - sometimes: bob == 429 and mallory == 429
