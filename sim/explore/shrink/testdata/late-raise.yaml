# Cause: lag. Trap: without back, second gets 429 whatever lag does.
cluster: {managers: 1, data: 2, coordinators: 1}
groups: {g: {node_limit: 5}}
steps:
  - {at: 1s, put_group: g, node_limit: 1, id: dip}
  - {at: 1100ms, delay: applier.apply, node: c1, for: 2500ms, id: lag}
  - {at: 1300ms, put_group: g, node_limit: 5, via: m1, id: back}
  - {at: 2s..4s, search: first, group: g, takes: 2s}
  - {at: 0s..3s, pause: d2, for: 100ms, id: x1}
  - {at: 3s, search: second, group: g, expect: 200}
