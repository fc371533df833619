about: A restarted coordinator holds no permits and enforces its limits from the first search it serves.
groups:
  g: {node_limit: 1}
load:   # begins as m3 restarts
  knocking: {group: g, via: m3, every: 10ms, from: 10s, for: 5s, takes: 8s}
steps:
  - {at: 1s, search: lost, group: g, via: m3, takes: 30s, expect: error.reason == "connection reset"}
  - {at: 2s, search: refused, group: g, via: m3, expect: 429}
  - {at: 4s, crash: m3, for: 6s}
  - {at: 5s, search: down, group: g, via: m3, expect: error.reason == "connection refused"}
expect:
  - load.knocking.served == 1
  - load.knocking.throttled > 100                         # out of 500, so m3 caught up within 4 seconds
  - stats.m3.g.total_throttled == load.knocking.throttled   # the counter restarted at 0
