about: No rule tags a search that names no index, not even a rule for its user.
groups: {g: {node_limit: 1}}
rules: {hers: {group: g, users: [alice]}}
steps:
  - {at: 1s, search: holder, user: alice, index: logs, via: m1, takes: 5s, expect: 200}
  - {at: 2s, search: everything, user: alice, index: _all, via: m1, expect: 429}
  - {at: 3s, search: nothing, user: alice, via: m1, expect: 200}
