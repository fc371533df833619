about: After another node grants a shared permit, the search waits in its coordinator's search queue, holding the permit.
cluster: {managers: 1, data: 3, workers: 2, processors: 2, latency: 0s, indices: {logs: {shards: 3}}}
groups: {local: {node_limit: 100}, shared: {shared_limit: 100}, tight: {shared_limit: 4}}
load:
  others: {clients: 24, via: data, size: 0, takes: 100ms, for: 45s}
  local: {group: local, via: data, size: 0, every: 250ms, from: 4s, for: 38s, takes: 1ms}
  shared: {group: shared, via: data, size: 0, every: 250ms, from: 4s, for: 38s, takes: 1ms}
  tight: {group: tight, via: data, size: 0, every: 350ms, from: 4s, for: 38s, takes: 1ms}
expect:
  - load.local.latency.p50 < 1400ms
  - load.shared.latency.p50 > load.local.latency.p50 + 100ms
  - load.tight.throttled_share > 10%
