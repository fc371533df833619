about: Soft resiliency mode does not relax a group's node_limit.
groups: {soft: {node_limit: 1, resiliency_mode: soft}}
steps:
  - {at: 1s, search: first, group: soft, takes: 3s, expect: 200}
  - {at: 2s, search: second, group: soft, expect: 429}
