about: After a full cluster restart, nodes recover their groups and limits before they serve searches.
cluster: {data: 2, storage: bolt}
groups:
  g: {node_limit: 5}
load:
  knocking: {group: g, every: 10ms, from: 8s, for: 10s, takes: 20s}
steps:
  - {at: 1s, put_group: g, node_limit: 1, expect: 200}
  - {at: 2s, put_group: h, expect: 200}
  - {at: 5s, crash: all, for: 5s}
  - {at: 25s, get_groups: listed, via: d2, local: true, expect: "groups == [g, h]"}
expect:
  - load.knocking.served == 5    # one per node
  - load.knocking.failed > 100   # while the nodes are down or starting
  - permits.d1.g.peak == 1
