about: a disk is full on a manager that came back by a snapshot
cluster: {data: 1, snapshot_threshold: 20}
groups: {a: {}}
steps:
  - {at: 10s, crash: m3, for: 14s, disk: lost}
  - {at: 51s, fail: disk, node: m3, for: 4s}
  - {at: 53s, put_group: a, resource_limits: {memory: 0.2}, via: d1, expect: 200}
expect:
  - state.m3.version == state.m1.version
