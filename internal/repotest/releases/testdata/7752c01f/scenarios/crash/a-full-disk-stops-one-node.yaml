about: A full disk stops the leader and fails its update, while searches continue and another cluster manager takes over.
cluster: {data: 2, storage: bolt}
groups:
  g: {node_limit: 1}
load:
  steady: {group: g, via: [d1, d2], clients: 1, think: 100ms, for: 60s}
steps:
  - {at: 1s, lead: m1}
  - {at: 5s, fail: disk, node: m1, for: 30s}
  - {at: 6s, put_group: a, via: d1, expect: [500, error.reason contains "no space left on device"]}
  - {at: 20s, put_group: b, via: d1, expect: 200}   # under a new leader
  - {at: 25s, get_groups: seen, via: m2, expect: [200, b in groups]}
  # m1 restarts once its disk has free space.
  - {at: 70s, put_group: c, via: m1, expect: 200}
  - {at: 71s, get_groups: last, via: m1, local: true, expect: "groups == [b, c, g]"}
expect:
  - load.steady.served == load.steady.sent   # searches do not depend on the Raft log
