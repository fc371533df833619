about: A search timeout releases the permit when a data node stops responding, and searches that skip that node are unaffected.
cluster:
  indices: {wide: {shards: 3}, narrow: {}}             # "wide" is on d1, d2 and d3; "narrow" only on d1
groups: {g: {node_limit: 1, by: username}}
steps:
  - {at: 1s, delay: datanode.answer, node: d3}
  - {at: 2s, search: some, user: alice, group: g, index: wide, timeout: 500ms, expect: [200, timed_out, took < 600ms]}
  - {at: 2100ms, search: other, user: bob, group: g, index: narrow, expect: [200, took < 50ms]}
  - {after: some, search: next, user: alice, group: g, index: narrow, expect: 200}
