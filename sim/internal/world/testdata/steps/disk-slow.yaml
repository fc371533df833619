about: a disk is slow
steps:
  - {at: 5s, delay: disk, node: leader, by: 1s..2s, for: 10s}
  - {at: 6s, put_group: a, expect: [200, took > 1s]}
