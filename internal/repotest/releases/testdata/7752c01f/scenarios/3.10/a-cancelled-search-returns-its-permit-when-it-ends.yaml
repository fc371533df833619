about: When a client disconnects, its running shards stop and its search releases the permit.
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: left, group: g, takes: 60s}
  - {at: 2s, search: refused, group: g, expect: 429}
  - {at: 3s, end: left}
  - {at: 4s, search: next, group: g, expect: 200}
