about: Concurrent updates to different fields of a group both take effect.
groups:
  g: {node_limit: 1}
explore:   # the history_linearizable invariant checks the responses
  node: m1
  before:
    - {search: kept, group: g, hold: true}   # holds the only permit
  actors:
    limit: [{put_group: g, node_limit: 2, expect: 200}, {search: second, group: g, expect: 200}]
    memory: [{put_group: g, resource_limits: {memory: 0.2}, expect: 200}]
    reader: [{get_groups: groups, expect: g in groups}]
