about: Waiting searches get their permits under the current node_limit, and not under the one that they have read.
profile: "3.11"
groups: {g: {node_limit: 2, queue: 5}}
steps:
  - {at: 1s, search: short, group: g, takes: 4s, expect: 200}
  - {at: 1s, search: long, group: g, takes: 9s, expect: 200}
  - {at: 2s, search: first, group: g, takes: 20s, expect: [200, waited > 7.9s, waited < 8.5s]}     # until "long" ends
  - {at: 3s, search: second, group: g, takes: 1s, expect: [200, waited > 8.9s, waited < 9.5s]}     # until the raise
  - {at: 4s, put_group: g, node_limit: 1}
  - {at: 12s, put_group: g, node_limit: 2}
