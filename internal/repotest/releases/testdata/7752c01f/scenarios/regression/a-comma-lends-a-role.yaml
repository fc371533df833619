about: With principal_join=comma, a crafted username consumes the permits of a role that the user does not have.
switches: {principal_join: comma}   # joins the username and roles with commas
users: {root: [admin]}
groups:
  g: {node_limit: 1, by: role}
explore:
  node: m1
  actors:
    root: [{search: root, user: root, group: g}]
    mallory: [{search: mallory, user: "x,role|admin", group: g}]
  observe: {root: root.status, mallory: mallory.status, permit: mallory.permit}
expect:
  - fails: root == 200 and mallory == 200 and not permit
  - sometimes: root == 429 and permit
  - sometimes: root == 200 and mallory == 429
