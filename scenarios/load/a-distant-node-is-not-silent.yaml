about: If a node had a fixed time to report that shards are still queued, searches with a timeout would fail on a slow network.
cluster: {managers: 1, data: 1, workers: 1, latency: 25ms}
load:
  web: {via: m1, burst: 4, takes: 200ms, timeout: 100ms, size: 0}
expect:
  - load.web.served == 4
