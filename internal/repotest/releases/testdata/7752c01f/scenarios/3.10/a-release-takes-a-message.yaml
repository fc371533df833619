about: Clients that run at exactly the shared_limit are occasionally throttled, because releases take time to reach the bucket's owner.
# Eight clients never have more than eight searches in flight.
# Two spare permits prevent almost all throttling.
groups:
  exact: {shared_limit: 8}
  spare: {shared_limit: 10}
load:
  exact: {clients: 8, group: exact, from: 5s, for: 5s}
  spare: {clients: 8, group: spare, from: 5s, for: 5s}
expect:
  - load.exact.throttled > 0
  - load.exact.throttled_share < 2%
  - load.spare.throttled < load.exact.throttled
