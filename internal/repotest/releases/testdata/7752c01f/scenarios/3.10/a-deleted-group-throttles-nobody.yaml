about: Deleting a workload group lifts its limit immediately, even while its searches are running.
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: before, group: g, takes: 5s, expect: 200}
  - {at: 2s, search: refused, group: g, expect: 429}
  - {at: 3s, delete_group: g, expect: 200}
  - {at: 4s, search: after, group: g, expect: 200}
