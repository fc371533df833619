about: Permits and stats stay exact on a network that drops, duplicates and reorders messages.
cluster:
  latency: 1ms..20ms
  loss: 0.1
  duplicate: 0.1
  reorder: 0.3
  indices: {logs: {shards: 3, takes: {mean: 50ms}}}
groups:
  g: {node_limit: 4, by: username}
load:
  steady: {user: etl, group: g, rate: 40/s, from: 1s, for: 15s}
  crowd: {user: crowd, group: g, via: d1, burst: 10, every: 7s, from: 2s, for: 20s, takes: 1s}
steps:
  - {at: 3s, put_group: g, resource_limits: {cpu: 0.2}, via: d2, every: 500ms, times: 20}
  - {at: 18s, put_group: g, node_limit: 5, via: m2, expect: status == 200 or status == 503}   # lost heartbeats can depose the leader
expect:
  - load.steady.failed == 0
  - load.crowd.until(9s).served == 4 and load.crowd.until(9s).throttled == 6   # the first burst
  # Each burst gets 4 permits, unless a search whose request was lost still holds one, for up to 40s.
  - load.crowd.served > 4 and load.crowd.served <= 12
  - stats.g.total_throttled == load.crowd.throttled + load.steady.throttled
