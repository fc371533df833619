about: Each node enforces node_limit independently, so a full bucket on one node does not throttle searches on another.
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: first, group: g, via: d1, takes: 3s, expect: 200}
  - {at: 2s, search: busy, group: g, via: d1, expect: 429}
  - {at: 2s, search: idle, group: g, via: d2, expect: 200}             # two nodes admit twice the limit
