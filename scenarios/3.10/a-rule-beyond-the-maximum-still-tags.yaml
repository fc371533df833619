about: A rule beyond wlm.autotagging.max_rules gets 429, but is stored and tags searches.
# After such a 429, list the rules and delete the new one.
cluster: {settings: {wlm.autotagging.max_rules: 10}}
groups: {g: {node_limit: 1}, others: {}}
users: {alice: [], bob: [r0, r1, r2, r3, r4, r5, r6, r7, r8, r9]}
switches: {rule_store: index}
rules:
  r0: {group: others, roles: [r0]}
  r1: {group: others, roles: [r1]}
  r2: {group: others, roles: [r2]}
  r3: {group: others, roles: [r3]}
  r4: {group: others, roles: [r4]}
  r5: {group: others, roles: [r5]}
  r6: {group: others, roles: [r6]}
  r7: {group: others, roles: [r7]}
  r8: {group: others, roles: [r8]}
  r9: {group: others, roles: [r9]}
steps:
  - {at: 0.5s, search: other, user: bob, index: logs, expect: 200}
  - {at: 1s, search: holder, group: g, takes: 30s, expect: 200}
  - {at: 2s, put_rule: eleventh, group: g, users: [alice], expect: [429, error.reason contains "cardinality limit"]}
  - {at: 10s, search: tagged, user: alice, index: logs, expect: 429}
  - {at: 11s, delete_rule: eleventh, expect: 200}
  - {at: 20s, search: untagged, user: alice, index: logs, expect: 200}
