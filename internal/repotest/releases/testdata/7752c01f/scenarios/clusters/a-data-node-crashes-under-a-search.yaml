about: A search releases its permit exactly once, no matter when a data node crashes.
cluster: {managers: 1, data: 2, indices: {logs: {shards: 2, takes: 0s}}}
groups:
  g: {node_limit: 1}
explore:
  actors:
    first: [{search: first, group: g, expect: "status in [200, 429]"}]
    second: [{search: second, group: g, expect: "status in [200, 429]"}]
    crash: [{crash: d2, id: down}, {end: down}]
  observe:
    first: first.status
    second: second.status
    failed: first.shards.failed + second.shards.failed   # OpenSearch would try a replica first
    held: permits.m1.g.held
    throttled: stats.m1.g.total_throttled
expect:
  - held == 0
  - never: first == 429 and second == 429
  - (throttled > 0) == (first == 429 or second == 429)
  - sometimes: failed > 0
  - sometimes: first == 429
  - sometimes: second == 429
under:
  submitted:   # here both searches can be throttled
    - held == 0
    - sometimes: failed > 0
    - sometimes: first == 429 and second == 429
