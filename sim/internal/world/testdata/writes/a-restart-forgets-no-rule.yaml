about: A step that is sent while all nodes replay their logs updates its rule, and creates no second one.
cluster: {managers: 1, data: 1}
groups: {web: {node_limit: 5}}
rules: {r: {group: web, users: [ann]}}
steps:
  - {at: 1s, crash: m1, for: 2s}
  - {at: 1s, crash: d1, for: 2s}
  - {at: 3001ms, put_rule: r, group: web, users: [bo], expect: 200}
  - {at: 20s, search: a, user: ann, index: logs, expect: not permit}
  - {at: 20s, search: b, user: bo, index: logs, expect: permit}
