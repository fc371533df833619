about: A committed deletion whose second copy expires in the next leader's queue still has an unknown outcome.
cluster: {failure_detection: opensearch, data: 2}
groups: {g: {node_limit: 9}}
steps:
  - {at: 1s, lead: m1, allow_no_effect: true}
  - {at: 5s, delay: applier.received, node: d2, for: 90s}
  - {at: 5s, delete_group: g, via: d1, expect: [503, error.reason contains "outcome unknown", took > 30s]}
  - {at: 6s, link: [d1, [m2, m3]], latency: 3s, for: 4s}
  - {at: 6s, crash: m1, for: 2s}
  - {at: 6100ms, put_group: a, via: m2, expect: 200}   # these two block the queue for a minute
  - {at: 6100ms, put_group: b, via: m2, expect: 200}
  - {at: 100s, get_groups: late, via: m2, expect: [200, g not in groups]}
