about: A coordinator's shared permits are released when it restarts, even if no node detected the outage.
groups:
  reports: {shared_limit: 1}
steps:
  - {at: 5s, search: lost, group: reports, via: m2, takes: 20s}
  - {at: 6s, link: [m1, m2], latency: 100ms, for: 1s}   # the leader hears of the new process first
  - {at: 6s, crash: m2, for: 1ms}
  - {at: 10s, search: next, group: reports, via: m2, takes: 5s, expect: 200}
  # The new process keeps its permit when another node restarts.
  - {at: 11s, crash: m3, for: 100ms}
  - {at: 14s, search: over, group: reports, via: m1, expect: 429}
  - {at: 30s, search: later, group: reports, via: m1, expect: 200}
