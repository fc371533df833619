about: Per-user limits do not apply to anonymous searches, and per-role limits do not apply to users without roles.
users: {alice: [analyst]}
groups:
  users: {node_limit: 1, by: username}
  roles: {node_limit: 1, by: role}
load:
  anonymous: {group: users, via: m1, burst: 20, takes: 2s, allow_no_effect: true}
  no-roles: {user: bob, group: roles, via: m1, burst: 20, takes: 2s, allow_no_effect: true}
  named: {user: alice, group: users, via: m1, burst: 2, takes: 2s}
  with-role: {user: alice, group: roles, via: m1, burst: 2, takes: 2s}
expect:
  - load.anonymous.served == 20
  - load.no-roles.served == 20
  - load.named.served == 1 and load.with-role.served == 1   # alice is limited in both groups
