about: Groups with per-group, per-user and per-role limits count independently, even for the same user.
users: {rita: [ops]}
groups:
  whole: {node_limit: 4}
  users: {node_limit: 2, by: username}
  roles: {node_limit: 3, by: role}
load:                                                  # all at once, on one node
  whole: {user: rita, group: whole, via: m1, burst: 10, takes: 2s}
  user: {user: rita, group: users, via: m1, burst: 10, takes: 2s}
  role: {user: rita, group: roles, via: m1, burst: 10, takes: 2s}
expect:
  - load.whole.served == 4
  - load.user.served == 2
  - load.role.served == 3
