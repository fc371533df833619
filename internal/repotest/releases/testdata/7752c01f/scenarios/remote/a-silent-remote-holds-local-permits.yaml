about: Searches of an unresponsive remote cluster hold their permits despite timeouts and skip_unavailable, which throttles local searches.
cluster: {managers: 1, data: 1}
groups:
  analytics: {node_limit: 2, by: username, settings: {search.cancel_after_time_interval: 1s}}
remotes:
  far: {skip_unavailable: true}
steps:
  - {at: 1s, link: [far, rest], loss: 1, for: 20s}
  - {at: 2s, search: first, user: alice, group: analytics, index: "logs,far:logs", timeout: 1s, expect: [200, took > 18s]}
  - {at: 3s, search: second, user: alice, group: analytics, index: "far:logs"}
  - {at: 5s, end: second}   # disconnecting does not release the permit
  - {at: 15s, expect: permits.m1.analytics.held == 2}   # one permit per search, however many clusters it spans
  - {at: 15s, search: local, user: alice, group: analytics, index: logs, expect: 429}
  - {at: 15s, search: other, user: bob, group: analytics, index: logs, expect: 200}
  - {after: first, at: 1s, search: healed, user: alice, group: analytics, index: logs, expect: 200}
