about: In OpenSearch 3.11, the scores of a group's rules do not add up, so a tie between two groups leaves a search untagged.
profile: "3.11"
cluster: {managers: 1, data: 1}
users: {ann: [ops, dev], bob: [ops, dev, sec]}
groups: {g: {node_limit: 1}, h: {}}
rules:
  for_ops: {group: g, roles: [ops]}
  for_dev: {group: g, roles: [dev]}
  for_sec: {group: h, roles: [sec]}
steps:
  - {at: 1s, search: holder, user: ann, index: logs, takes: 5s, expect: 200}
  - {at: 2s, search: tagged, user: ann, index: logs, expect: 429}
  - {at: 3s, search: untagged, user: bob, index: logs}
expect:
  - untagged == 200
under:
  reviewed: [untagged == 429]
  submitted: [untagged == 429]
