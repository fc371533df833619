groups: {g: {node_limit: 1}}               # one concurrent search per node
steps:                         # at: time since the start; takes: time per shard
  - {at: 1s, search: a, group: g, takes: 3s, expect: 200}   # a holds the permit
  - {at: 2s, search: b, group: g, expect: 429}              # so b is throttled
