# Causes: cut or slow, each by itself. Trap: without raise, probe gets 429 too, and raise is invalid without read.
cluster: {managers: 1, data: 1, coordinators: 1}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, link: [c1, m1], loss: 1, for: 1500ms, id: cut}
  - {at: 1s, link: [c1, m1], latency: 900ms, for: 1500ms, id: slow}
  - {at: 1200ms, get_groups: read, via: m1}
  - {after: read, put_group: g, node_limit: 2, via: m1, id: raise}
  - {at: 1s..4s, search: hog, group: g, takes: 2s}
  - {at: 2s, search: probe, group: g, expect: 200}
