about: Under the reviewed profile, a nested search inherits the outer search's principal and is charged to that user or role.
profile: reviewed   # in 3.10, nested searches need no permit
cluster: {indices: {users: {}}}
users: {bob: [analyst]}
groups:
  g: {node_limit: 1, by: username}
explore:
  node: m1
  actors:
    search: [{search: one, user: bob, group: g, lookups: [users]}]
    update: [{put_group: g, node_limit: 1, by: role}]
  observe: {one: one.status, throttled: stats.g.total_throttled}
expect:
  - one == 429 and throttled == 1 or one == 200 and throttled == 0
  - sometimes: one == 429   # the outer search holds bob's only permit
  - sometimes: one == 200   # the nested search is charged to bob's role
under:
  3.10:
    - one == 200 and throttled == 0
