about: While one node lags, a second update reaches no node until the first publication has timed out.
groups: {web: {node_limit: 10}, export: {node_limit: 10}}
load:
  export: {group: export, via: d1, burst: 5, every: 1s, takes: 500ms, from: 13s, for: 40s}
steps:
  - {at: 10s, delay: applier.published, node: d3, for: 45s}
  - {at: 10s, put_group: web, node_limit: 20, expect: [200, took >= 30s, took < 31s]}
  - {at: 12s, put_group: export, node_limit: 1, expect: [200, took > 42s, took < 45s]}
expect:
  - load.export.until(39s).throttled == 0
  - load.export.from(42s).throttled_share > 70%
