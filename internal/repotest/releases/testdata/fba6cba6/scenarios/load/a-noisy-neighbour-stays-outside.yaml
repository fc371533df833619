about: A per-user limit throttles a noisy neighbor and keeps another user's searches fast.
cluster:
  managers: 1
  data: 2
  workers: 8                                           # search threads per data node
  queue: 300
  indices: {logs: {shards: 2, takes: {mean: 20ms}}}
groups: {portal: {node_limit: 3, by: username}}
load:
  quiet: {user: alice, group: portal, rate: 20/s, for: 10s}
  noisy: {user: mallory, group: portal, rate: 400/s, from: 4s, for: 5s, takes: 100ms}
expect:
  - load.quiet.throttled_share < 5%
  - load.quiet.latency.p99 < 400ms
  - load.noisy.throttled_share > 60%
