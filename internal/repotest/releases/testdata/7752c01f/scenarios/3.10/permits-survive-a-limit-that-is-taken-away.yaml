about: A running search keeps its permit when the limit is removed, and counts again when the limit is restored.
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: before, group: g, takes: 9s, expect: 200}
  - {at: 2s, put_group: g, node_limit: none, expect: 200}
  - {at: 3s, search: free, group: g, expect: 200}
  - {at: 4s, put_group: g, node_limit: 1, expect: 200}
  - {at: 5s, search: after, group: g, expect: 429}
