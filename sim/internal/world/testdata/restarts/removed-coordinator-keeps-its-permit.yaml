about: A removed coordinator that still reaches the owner keeps the permit that it gets afterwards.
cluster: {managers: 1, data: 1, coordinators: 2}
groups: {g: {shared_limit: 1}}
steps:
  - {at: 1s, link: [c1, m1], loss: 1, for: 50s} # with opensearch detection, c1 is removed after 33 s
  - {at: 40s, search: holder, group: g, via: c1, takes: 8s, expect: 200}
  - {at: 42s, put_group: other, node_limit: 1, via: m1} # makes the owner look for ended processes
  - {at: 45s, search: second, group: g, via: c2, expect: 429}
