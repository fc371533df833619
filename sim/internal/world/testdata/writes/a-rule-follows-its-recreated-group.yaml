about: A rule gets the new ID of a group that is being deleted and created again.
cluster: {managers: 1, data: 1}
groups: {web: {}}
steps:
  - {at: 1s, delay: cluster.proposed, node: m1, by: 3s, for: 20s}
  - {at: 2s, delete_group: web, expect: 200}
  - {at: 3s, put_group: web, node_limit: 1, expect: 200}
  - {at: 4s, put_rule: r, group: web, users: [bo], expect: 200}
  - {at: 25s, search: a, user: bo, index: logs, expect: permit}
