about: A node can rejoin from a new address, but a second node cannot join under a name that is in use.
cluster: {indices: {logs: {shards: 3}}}
steps:
  - {at: 1s, lead: m1}
  - {at: 5s, crash: d2, for: 1ms, new_address: true}
  - {at: 5s, crash: m2, for: 1ms, new_address: true}
  - {at: 15s, expect: state.m1.members == 6}
  - {at: 15s, search: soon, expect: [200, shards.failed == 0]}
  # With m3 partitioned, an update commits only if Raft reaches m2 at its new address.
  - {at: 16s, link: [m3, rest], loss: 1, for: 10s}
  - {at: 18s, put_group: g, expect: 200}
  # Rejoining also works after a one-minute outage, and after leaving the cluster.
  - {at: 60s, crash: d2, for: 1m, new_address: true}
  - {at: 130s, search: later, expect: [200, shards.failed == 0]}
  - {at: 140s, leave: d2, for: 5s, new_address: true}
  - {at: 155s, search: returned, expect: [200, shards.failed == 0]}
  # A duplicate name is rejected without affecting the original node.
  - {at: 160s, search: unharmed, via: d2, takes: 5s, expect: 200}
  - {at: 161s, join: d2, id: second, expect: [409, error.reason contains "d2"]}
  - {at: 175s, search: last, expect: [200, shards.failed == 0]}
