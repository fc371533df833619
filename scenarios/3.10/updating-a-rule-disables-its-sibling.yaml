about: In OpenSearch 3.10, an update that drops an index from one rule also takes that index from the group's other rules.
cluster: {managers: 1, data: 1, indices: {logs: {}, shop: {}}}
groups: {g: {node_limit: 1}}
rules:
  for_alice: {group: g, users: [alice], indices: [logs]}
  for_bob: {group: g, users: [bob], indices: [logs]}
steps:
  - {at: 1s, search: holder, user: bob, index: logs, takes: 30s, expect: 200}
  - {at: 2s, search: before, user: alice, index: logs, expect: 429}
  - {at: 3s, put_rule: for_bob, group: g, indices: [shop], expect: 200}
  - {at: 15s, search: moved, user: bob, index: shop, expect: 429}
  - {at: 16s, search: disabled, user: alice, index: logs}
expect:
  - fails: disabled.status == 429
under:
  3.11: [disabled.status == 429]
  reviewed: [disabled.status == 429]
  submitted: [disabled.status == 429]
