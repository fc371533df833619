about: A restarted node catches up before it serves searches, so it enforces a limit that was set while it was down.
cluster: {managers: 1, data: 2, snapshot_threshold: 4}
groups: {g: {}}
load:
  probes: {group: g, via: d1, every: 100ms, takes: 1s, from: 5m15s, for: 20s}
steps:
  - {at: 5m, crash: d1, for: 15s}   # d1 has taken a snapshot by now
  - {at: 5m10s, put_group: g, node_limit: 1, expect: 200}
  - {at: 5m14s, delay: disk, node: d1, by: 500ms, for: 10s}
expect:
  - load.probes.failed > 0   # 503 until d1 has caught up
  - load.probes.served > 0 and load.probes.served <= 20
