about: An update waits for a stalled node only until the publish timeout, and that node keeps the old limit until it catches up.
cluster:
  settings: {cluster.publish.timeout: 5s}
groups: {g: {node_limit: 2}}
steps:
  - {at: 5s, delay: applier.received, node: d2, id: lag}       # d2 stops applying updates
  - {at: 5s, put_group: g, node_limit: 1, id: lower, expect: [200, took >= 5s, took < 6s]}

  - {after: lower, search: new1, group: g, via: d1, takes: 9s, expect: 200}
  - {after: lower, search: old1, group: g, via: d2, takes: 9s, expect: 200}
  - {after: lower, at: 1s, search: new2, group: g, via: d1, expect: 429}
  - {after: lower, at: 1s, search: old2, group: g, via: d2, expect: 200}         # still the old limit
  - {after: lower, at: 1s, expect: state.d2.version < state.d1.version}          # d2 is behind

  - {after: lower, at: 3s, end: lag}
  - {after: lower, at: 4s, search: new3, group: g, via: d2, expect: 429}
