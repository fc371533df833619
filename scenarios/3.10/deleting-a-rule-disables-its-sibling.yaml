about: In OpenSearch 3.10, deleting bob's rule also ends the limit on alice, until her rule is written again.
# Both rules accept any index. A node notes that once for the group, and forgets it with either rule.
cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1}}
rules:
  for_alice: {group: g, users: [alice]}
  for_bob: {group: g, users: [bob]}
steps:
  - {at: 1s, search: holder, user: bob, index: logs, takes: 40s, expect: 200}
  - {at: 2s, search: before, user: alice, index: logs, expect: 429}
  - {at: 3s, delete_rule: for_bob, expect: 200}
  - {at: 15s, search: disabled, user: alice, index: logs}
  - {at: 20s, put_rule: for_alice, group: g, users: [alice], allow_no_effect: true, expect: 200}
  - {at: 30s, search: repaired, user: alice, index: logs, expect: 429}
expect:
  - fails: disabled.status == 429
under:
  3.11: [disabled.status == 429]
  reviewed: [disabled.status == 429]
  submitted: [disabled.status == 429]
