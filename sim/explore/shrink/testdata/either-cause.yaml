# Causes: one or two, each by itself. Trap: without raise, second gets 429 too.
cluster: {managers: 1, data: 2, coordinators: 1}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s..2500ms, search: first, group: g, takes: 3s}
  - {at: 500ms..1s, put_group: g, node_limit: 1, id: one}
  - {at: 1s..1500ms, put_group: g, node_limit: 1, id: two}
  - {at: 0s, put_group: g, node_limit: 3, id: raise}
  - {at: 0s..3s, pause: d2, for: 100ms, id: x1}
  - {at: 2s, search: second, group: g, expect: 200}
