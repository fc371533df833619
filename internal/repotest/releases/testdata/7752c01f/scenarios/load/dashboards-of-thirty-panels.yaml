about: Under a per-user limit of 5, a 30-panel dashboard loses most of its panels unless the client retries.
cluster:
  data: 3
  processors: 8
  indices: {logs: {shards: 3, takes: {p50: 20ms, p99: 150ms}}}
groups: {dashboards: {node_limit: 5, by: username}}
load:                                                  # 40 users; each burst is one user opening a dashboard
  give-up: {users: 40, group: dashboards, via: d1, rate: 30/m, burst: 30, size: 0, for: 1m}
  retry:   {users: 40, group: dashboards, via: [d2, d3], rate: 30/m, burst: 30, size: 0, for: 1m,
            retry: {attempts: 8, wait: 50ms, factor: 2, jitter: full, statuses: [0, 429, 503]}}
steps:
  - {at: 30s, crash: d3, for: 10s}                     # retries fail over to d2
expect:
  - load.give-up.throttled_share > 75%
  - load.retry.throttled_share < 5%
  - load.retry.failed < 2 * load.retry.sent / 100
