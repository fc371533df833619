about: One update during a pause keeps the node in the cluster, and the permits of hung searches held, until its publication ends.
cluster: {indices: {logs: {shards: 3, replicas: 1}}}
groups: {web: {node_limit: 1}, export: {node_limit: 10}}
load:
  web: {group: web, via: d1, every: 500ms, for: 75s}
steps:
  - {at: 10s, pause: d3, for: 70s}
  - {at: 35s, put_group: export, node_limit: 5, expect: [200, took >= 30s]}
  - {at: 63s, expect: state.d1.members == 6}
  - {at: 68s, expect: state.d1.members == 5}
expect:
  - load.web.from(45s).until(63s).served == 0
  - load.web.from(68s).throttled == 0
