about: a partition cuts a minority off
steps:
  - {at: 10s, link: [[m1, d1], rest], loss: 1, for: 60s}
  - {at: 55s, put_group: a, via: m2, expect: 200}
  - {at: 56s, expect: state.m1.version < state.m2.version}
  - {at: 57s, put_group: b, via: d1, expect: "status in [200, 503]"}
expect:
  - state.m1.version == state.m2.version
