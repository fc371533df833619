about: Clients that run at exactly the shared_limit are occasionally throttled, because releases take time to reach the bucket's owner.
# Eight clients never have more than eight searches in flight.
# Two spare permits prevent almost all throttling.
cluster: {latency: 0s..5ms}   # the more it varies, the more often a search overtakes a release
groups:
  exact: {shared_limit: 8}
  spare: {shared_limit: 10}
load:
  exact: {clients: 8, group: exact, from: 5s, for: 10s, takes: 100ms}
  spare: {clients: 8, group: spare, from: 5s, for: 10s, takes: 100ms}
expect:
  - load.exact.throttled > 0
  - load.exact.throttled_share < 10%
  - load.spare.throttled < load.exact.throttled
