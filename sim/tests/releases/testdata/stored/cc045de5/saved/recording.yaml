# Recorded by wlmsim up. It expects what the live nodes answered.
# Reproduced, with the file's seed: a simulated replay matches the counts of the live cluster. All 11 random seeds that were tried gave such a replay.
#   searches      live  replayed
#   sent             5         5
#   served           2         2
#   throttled        3         3
#   gave up          0         0
#   errors           0         0
# Left out of the recording: any requests that were sent to a node while it was down. No node can count those, so there may have been none. Number of node outages: 1
profile: "3.10"
cluster:
  nodes: 3
  failure_detection: opensearch
  settings: {wlm.rule.sync_refresh_interval_ms: "1000"}
  latency: 50µs
  indices:
    logs: {shards: 6, takes: {p50: 20ms, p99: 120ms}}
groups:
  reports: {node_limit: 2}
steps:
  - {at: 1.177s, delay: applier.notify, node: m2, for: 1.151s}
  - {at: 1.259s, every: 1µs, times: 2, search: s1, via: m1, group: reports, index: logs, takes: 1s, size: 0, expect: [200, shards.failed == 0]}
  - {at: 1.26s, every: 1µs, times: 3, search: s2, via: m1, group: reports, index: logs, takes: 1s, size: 0, expect: 429}
  - {at: 2.416s, crash: m3, for: 1.015s}
  - {at: 4.431s, expect: stats.m1.reports.total_throttled == 3}
