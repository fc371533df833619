about: Reads and updates stay linearizable while the leader crashes repeatedly.
cluster: {data: 1}
groups:
  g: {}
steps:   # 50 rounds of 6s, checked by the history_linearizable invariant
  - {at: 300ms, put_group: g, node_limit: 2, via: d1, every: 6s, times: 50}
  - {at: 997ms, put_group: g, node_limit: 3, via: d1, every: 6s, times: 50}
  - {at: 1s, crash: leader, for: 2s, every: 6s, times: 50}
  # These requests wait for the next leader.
  - {at: 1100ms, get_groups: early1, via: m1, every: 6s, times: 50}
  - {at: 1100ms, get_groups: early2, via: m2, every: 6s, times: 50}
  - {at: 1100ms, get_groups: early3, via: m3, every: 6s, times: 50}
  - {at: 1200ms, put_group: g, node_limit: 4, via: d1, every: 6s, times: 50}
  - {at: 5s, get_groups: late, via: d1, every: 6s, times: 50}
  - {at: 310s, put_group: h, via: d1, expect: 200}
  - {at: 311s, get_groups: last, via: m2, expect: "groups == [g, h]"}
