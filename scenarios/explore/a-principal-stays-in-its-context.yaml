about: With a node_limit, the username never reaches a data node, even while the group switches between per-user and per-role limits.
cluster: {managers: 1, data: 1}
users: {bob: [analyst]}
groups:
  g: {node_limit: 1, by: username}
explore:   # the principal_stays invariant checks every message
  actors:
    search: [{search: one, user: bob, group: g, expect: [200, permit]}]
    update: [{put_group: g, by: role}, {put_group: g, by: username}]
