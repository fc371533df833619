about: The cluster settles on one leader after leadership changes faster than its nodes can react.
cluster: {data: 1}
steps:
  # With slow disks, winning an election and writing the first log entry take over 100 ms.
  - {at: 1s, delay: disk, node: all, by: 60ms..80ms, for: 12s}
  - {at: 2s, lead: any, every: 100ms, times: 50}
  - {at: 13s, put_group: g, via: d1, expect: [200, took < 2s]}
  - {at: 20s, expect: [state.m1.leader == state.m2.leader, state.m2.leader == state.m3.leader, state.m1.leader != ""]}
  - {at: 20s, put_group: g, node_limit: 2, via: leader, expect: [200, took < 200ms]}
