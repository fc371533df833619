about: A workload group cannot be deleted while a rule refers to it.
groups: {g: {node_limit: 1}}
rules: {ours: {group: g, users: [alice]}}
steps:
  - {at: 1s, delete_group: g, expect: [500, error.type == "illegal_state_exception", error.reason contains "has rules"]}
  - {at: 2s, search: first, user: alice, index: logs, takes: 3s, expect: 200}
  - {at: 3s, search: second, user: alice, index: logs, expect: 429}
  - {at: 4s, delete_rule: ours, expect: 200}
  - {at: 5s, delete_group: g, expect: 200}
