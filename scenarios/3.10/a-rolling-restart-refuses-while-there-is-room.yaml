about: During a rolling restart, searches whose shared bucket was on the stopped node are throttled far below their limit.
# Each of 30 users is allowed 10 concurrent searches and runs at most one.
cluster: {latency: 10ms..20ms}   # so that a removal takes long enough to meet searches
groups: {g: {shared_limit: 10, by: username}}
load:
  users: {users: 30, clients: 30, think: 100ms, group: g, via: m1, from: 8s, for: 15s}
steps:
  - {at: 10s, crash: d2, for: 5s}
  - {at: 20s, crash: d3, for: 5s}
expect:
  - load.users.throttled > 0
  - load.users.throttled_share < 5%
