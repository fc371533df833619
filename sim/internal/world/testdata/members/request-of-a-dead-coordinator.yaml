about: A request that arrives long after its coordinator's crash leaves no shared permit behind.
cluster: {data: 1, coordinators: 1, failure_detection: opensearch}
groups: {g: {shared_limit: 1}}
steps:
  - {at: 4s, search: warm, via: c1, group: g}
  - {at: 5s, link: [c1, d1], latency: 2s, for: 10s}
  - {at: 6s, search: lost, via: c1, group: g, expect: 429}
  - {at: 7s, crash: c1, for: 30s}
  - {at: 20s, search: a, via: m1, group: g, expect: 200}
