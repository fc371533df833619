about: In OpenSearch 3.10, a group with one rule for a user and another for an index gets every user's search of every index.
cluster: {managers: 1, data: 1, indices: {logs: {}, shop: {}}}
groups: {g: {node_limit: 1}}
rules:
  by_user: {group: g, users: [alice]}
  by_index: {group: g, indices: [logs]}
steps:
  - {at: 1s, search: holder, user: alice, index: logs, takes: 5s, expect: 200}
  - {at: 2s, search: stranger, user: eve, index: shop}
expect:
  - fails: stranger.status == 200
under:
  3.11: [stranger.status == 200]
  reviewed: [stranger.status == 200]
  submitted: [stranger.status == 200]
