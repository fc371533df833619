about: For up to a second after its deletion, a rule still keeps its group from being deleted.
# The same goes for a new rule that overlaps it. Wait two seconds, or retry.
groups: {g: {node_limit: 1}, h: {}}
rules: {ours: {group: g, users: [alice]}}
switches: {rule_deletion: after_refresh}
steps:
  - {at: 1s, search: first, user: alice, index: logs, takes: 500ms, expect: 200}
  - {at: 1.2s, search: second, user: alice, index: logs, expect: 429}
  - {at: 2s, delete_rule: ours, via: m1, expect: 200}
  - {at: 2.2s, delete_group: g, via: d1, expect: [500, error.reason contains "has rules"]}
  - {at: 2.4s, put_rule: theirs, group: h, users: [alice], via: d1, expect: [400, error.reason contains "Duplicate rule"]}
  - {at: 4s, delete_group: g, via: d1, expect: 200}
  - {at: 5s, put_rule: theirs, group: h, users: [alice], via: d1, expect: 200}
