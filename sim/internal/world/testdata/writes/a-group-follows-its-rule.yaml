about: A group's deletion does not overtake that of its rule, which had to wait.
cluster: {managers: 1, data: 1}
groups: {web: {}}
rules: {r: {group: web, users: [ann]}}
steps:
  - {at: 1s, delay: cluster.proposed, node: m1, by: 3s, for: 20s}
  - {at: 2s, put_rule: r, group: web, users: [bo], expect: 200}
  - {at: 3s, delete_rule: r, expect: 200}
  - {at: 4s, delete_group: web, expect: 200}
