about: With role_choice=first, users with the same roles in a different order are charged to different buckets.
switches: {role_choice: first}   # charges the first role in the list
users: {bob: [reader, writer], eve: [writer, reader]}
groups:
  g: {node_limit: 1, by: role}
explore:
  node: m1
  actors:
    bob: [{search: bob, user: bob, group: g, hold: true}]
    eve: [{search: eve, user: eve, group: g, hold: true}]
expect:
  - fails: bob == 429 or eve == 429   # they should compete for one permit
