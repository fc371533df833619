about: With a per-user limit, a busy user is throttled without affecting other users.
groups: {analytics: {node_limit: 10, by: username}}
load:
  alice: {user: alice, group: analytics, via: m1, burst: 15, takes: 3s}
steps:
  - {at: 2s, search: bob, user: bob, group: analytics, expect: 200}
expect:
  - load.alice.served == 10
  - load.alice.throttled == 5
