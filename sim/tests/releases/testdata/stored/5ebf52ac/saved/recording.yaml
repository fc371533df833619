# Recorded by wlmsim up. It expects what the live nodes answered.
# Reproduced, with the file's seed: a simulated replay matches the counts of the live cluster. All 20 random seeds that were tried gave such a replay.
#   searches      live  replayed
#   sent            20        20
#   served           4         4
#   throttled       16        16
#   gave up          0         0
#   errors           0         0
#   partial          2         2
# Left out of the recording: how long requests waited for a paused node. Number of pauses: 1
profile: "3.10"
cluster:
  nodes: 3
  failure_detection: fast
  settings: {wlm.rule.sync_refresh_interval_ms: "1000"}
  latency: 50µs
  indices:
    logs: {shards: 6, takes: {p50: 20ms, p99: 120ms}}
groups:
  reports: {node_limit: 2}
steps:
  - {at: 1.055s, every: 1µs, times: 2, search: s1, via: m1, group: reports, index: logs, takes: 1s, size: 0, expect: [200, shards.failed == 0]}
  - {at: 1.056s, every: 1µs, times: 8, search: s2, via: m1, group: reports, index: logs, takes: 1s, size: 0, expect: 429}
  - {at: 2.075s, pause: m3, for: 12s}
  - {at: 10.105s, every: 1µs, times: 2, search: s3, via: m1, group: reports, index: logs, takes: 1s, size: 0, expect: [200, shards.failed > 0]}
  - {at: 10.1051s, every: 1µs, times: 8, search: s4, via: m1, group: reports, index: logs, takes: 1s, size: 0, expect: 429}
  - {at: 15.075s, expect: stats.m1.reports.total_throttled == 16}
