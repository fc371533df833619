about: the clients of a write and of a multi-search disconnect
groups: {g: {node_limit: 2}}
steps:
  - {at: 1s, delay: cluster.proposed, node: all, for: 2s}
  - {at: 1s, put_group: dropped, id: write, via: leader, expect: status == 0}
  - {at: 1s, put_group: kept, via: leader, expect: 200}
  - {at: 1s, search: several, group: g, searches: 2, takes: 1m, expect: status == 0}
  - {at: 2s, end: write}
  - {at: 2s, end: several}
  - {at: 5s, get_groups: seen, expect: "groups == [dropped, g, kept]"}   # a write outlives its client
  - {at: 5s, search: next, group: g, expect: 200}
expect:
  - outcomes.m1.g.cancelled == 2
