about: OpenSearch 3.10 pools the users and the indices of a group's rules, so alice is limited on bob's index too.
cluster: {managers: 1, data: 1, indices: {logs: {}, shop: {}}}
groups: {g: {node_limit: 1}}
rules:
  alice_on_logs: {group: g, users: [alice], indices: [logs]}
  bob_on_shop: {group: g, users: [bob], indices: [shop]}
steps:
  - {at: 1s, search: holder, user: alice, index: logs, takes: 5s, expect: 200}
  - {at: 2s, search: meant, user: bob, index: shop, expect: 429}
  - {at: 3s, search: stranger, user: eve, index: shop, expect: 200}
  - {at: 4s, search: crossed, user: alice, index: shop}
expect:
  - fails: crossed.status == 200
under:
  3.11: [crossed.status == 200]
  reviewed: [crossed.status == 200]
  submitted: [crossed.status == 200]
