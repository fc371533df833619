about: a node crashes and comes back
steps:
  - {at: 1s, search: lost, via: d2, takes: 30s, expect: [0, error.reason == "connection reset", took < 2s]}
  - {at: 2s, crash: d2, for: 10s}
  - {at: 3s, search: refused, via: d2, expect: [0, error.reason == "connection refused"]}
  - {at: 4s, put_group: a, expect: [200, took < 5s]}
  - {at: 20s, search: back, via: d2, expect: 200}
  - {at: 20s, expect: state.d2.version == state.m1.version}
