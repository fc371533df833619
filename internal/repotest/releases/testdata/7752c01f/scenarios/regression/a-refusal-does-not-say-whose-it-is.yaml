about: With rejection_text=node_level, a 429 does not say which group or user reached its limit.
switches: {rejection_text: node_level}
groups:
  a: {node_limit: 1}
  b: {node_limit: 1, by: username}
steps:
  - {at: 1s, search: a1, user: alice, group: a, takes: 2s}
  - {at: 1s, search: b1, user: alice, group: b, takes: 2s}
  - {at: 2s, search: a2, user: alice, group: a, expect: 429}
  - {at: 2s, search: b2, user: alice, group: b, expect: 429}
expect:
  - fails: a2.error.reason != b2.error.reason
