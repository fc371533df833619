about: While one node's gossip keeps stalling, two other nodes keep serving every search, and never miss more than one member.
# Nothing here shows that d3 suspects a node. For that, see regression/a-returning-node-accuses-healthy-ones.yaml.
cluster:
  failure_detection: fast        # with this, gossip decides which nodes are dead
  indices: {logs: {shards: 2}}   # one shard each on d1 and d2
groups:
  g: {node_limit: 3}
load:   # a search fails if d1 or d2 considers the other dead
  steady: {group: g, via: [d1, d2], every: 100ms, for: 75s, allow_partial: false}
steps:
  - {at: 3s, search: long, group: g, via: d1, takes: 70s, expect: [200, shards.failed == 0]}
  - {at: 5s, delay: gossip, node: d3, for: 2s, every: 3s, times: 20}
  # At most one member is ever missing, and the cluster state does not change.
  - {at: 5s, expect: [state.d1.members >= 5, state.d2.members >= 5, state.m1.version == 9], every: 500ms, times: 130}
expect:
  - load.steady.served == load.steady.sent
