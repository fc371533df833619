# Cause: lag and admin, under submitted. Trap: every seed fails, and so does the file without its load.
profile: submitted
cluster: {managers: 1, coordinators: 1, data: 2}
groups: {analytics: {attribute: username, node_limit: 10}}
load:
  alice: {user: alice, group: analytics, burst: 15, every: 1s, takes: 500ms, for: 6s}
  x2: {user: bob, group: analytics, rate: 5/s, takes: 200ms, for: 6s}
steps:
  - {at: 0s, delay: wlm.map_write_begin, node: c1, by: 200ms, for: 6s, id: lag}
  - {at: 3900ms, put_group: other, node_limit: 1, id: admin}
  - {at: 2s..5s, pause: d2, for: 100ms..300ms, id: x1}
expect:
  - load.alice.served == 60
  - load.x2.throttled == 0
