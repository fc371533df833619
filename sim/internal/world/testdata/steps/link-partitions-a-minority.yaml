about: a partition cuts a minority off
# If m1 was the leader, its successor needs another 33 s to remove the minority, and updates wait until then.
steps:
  - {at: 10s, link: [[m1, d1], rest], loss: 1, for: 120s}
  - {at: 115s, put_group: a, via: m2, expect: 200}
  - {at: 116s, expect: state.m1.version < state.m2.version}
  - {at: 117s, put_group: b, via: d1, expect: "status in [200, 503]"}
expect:
  - state.m1.version == state.m2.version
