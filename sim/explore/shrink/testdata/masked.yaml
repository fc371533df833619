# Cause: boom, which gives 503. Trap: without it, second gets 429 from first.
cluster: {managers: 1, data: 2, coordinators: 1}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s..2500ms, search: first, group: g, takes: 3s}
  - {at: 1500ms, crash: d1, for: 100ms..2s, id: boom}
  - {at: 2s, search: second, group: g, expect: 200}
