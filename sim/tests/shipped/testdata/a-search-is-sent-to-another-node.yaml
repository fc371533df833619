about: As principal/a-principal-stays-on-its-coordinator, but some seeds send no search to another data node.
cluster: {managers: 1, data: 1, latency: 1ms..2ms}
groups: {g: {node_limit: 2, by: username}}
load:
  steady: {user: alice, group: g, via: random, rate: 20/s, from: 1s, for: 100ms}
steps:
  - {at: 0s, delay: datanode.answer, node: all, by: 0s..2ms}
expect:
  - load.steady.sent == 0 or load.steady.failed == 0
