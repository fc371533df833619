about: While the cluster manager's own listener is held, its update does not return, and no other begins.
groups: {web: {node_limit: 10}, export: {node_limit: 10}}
load:
  export: {group: export, via: d1, burst: 5, every: 1s, takes: 500ms, from: 13s, for: 50s}
steps:
  - {at: 10s, delay: applier.published, node: leader, for: 45s}
  - {at: 10s, put_group: web, node_limit: 20, via: d1, expect: [200, took > 44s]}
  - {at: 12s, put_group: export, node_limit: 1, via: d1, expect: [200, took > 42s]}
expect:
  - load.export.until(54s).throttled == 0
  - load.export.from(57s).throttled_share > 70%
