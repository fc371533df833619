about: the leader crashes during a write
steps:
  - {at: 1s, delay: applier.notify, node: all, by: 2s}
  - {at: 10s, put_group: a, via: d1, expect: [503, error.reason contains "outcome unknown"]}
  - {at: 11s, crash: leader, for: 10s}
