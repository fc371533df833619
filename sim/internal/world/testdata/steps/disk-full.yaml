about: a disk is full
steps:
  - {at: 5s, fail: disk, node: d2, for: 20s}
  - {at: 6s, put_group: a, expect: 200}
  - {at: 60s, expect: state.d2.version == state.m1.version}
