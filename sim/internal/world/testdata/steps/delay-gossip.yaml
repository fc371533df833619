about: a node receives no gossip
steps:
  - {at: 5s, delay: gossip, node: d1, for: 50s}
  - {at: 10s, search: during, timeout: 1s, expect: "shards.failed_nodes == [d1]"}
  - {at: 90s, expect: state.m1.members == 6}
  - {at: 90s, search: after, expect: [200, shards.failed == 0]}
