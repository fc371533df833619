about: Concurrent updates sent through different nodes are applied in the same order on every node.
cluster: {managers: 3, data: 1}
groups:
  g: {node_limit: 1}
explore:   # OpenSearch also serializes updates
  before:
    - {search: kept, via: m2, group: g, hold: true}   # holds the only permit
  actors:
    limit: [{put_group: g, node_limit: 2, via: m2, expect: 200}, {search: second, via: m2, group: g, expect: 200}]
    memory: [{put_group: g, resource_limits: {memory: 0.2}, via: m3, expect: 200}]
    reader: [{get_groups: groups, expect: g in groups}]
