about: Searches that skip an unresponsive data node are unaffected, but one that needs it holds its permit despite its timeout.
cluster:
  indices: {wide: {shards: 3}, narrow: {}}             # "wide" is on d1, d2 and d3; "narrow" only on d1
groups: {g: {node_limit: 1, by: username}}
steps:
  - {at: 1s, pause: d3, for: 5s}
  - {at: 2s, search: some, user: alice, group: g, index: wide, via: m1, timeout: 500ms, expect: [200, took > 3900ms]}
  - {at: 2100ms, search: other, user: bob, group: g, index: narrow, via: m1, expect: [200, took < 50ms]}
  - {at: 4s, search: blocked, user: alice, group: g, index: narrow, via: m1, expect: 429}
  - {after: some, search: next, user: alice, group: g, index: narrow, via: m1, expect: 200}
