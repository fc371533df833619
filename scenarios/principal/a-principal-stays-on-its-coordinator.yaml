about: With a per-user node_limit, the username never leaves the coordinator, however the search ends.
# The principal_stays invariant checks every message between nodes for the username.
cluster:
  indices: {logs: {shards: 3}}
groups: {g: {node_limit: 1, by: username}}
steps:
  - {at: 1s, search: complete, user: alice, group: g, takes: 3s, expect: 200}
  - {at: 2s, search: refused, user: alice, group: g, expect: 429}
  - {at: 3s, search: other, user: bob, group: g, expect: 200}   # the limit is per user
  - {at: 5s, search: cancelled, user: alice, group: g, takes: 30s}
  - {at: 6s, end: cancelled}
  - {at: 7s, search: partial, user: alice, group: g, takes: 3s, expect: [200, shards.failed == 1]}
  - {at: 8s, crash: d2, for: 5s}
