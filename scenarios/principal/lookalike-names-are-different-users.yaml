about: Usernames that differ only in case, an inner space, a prefix or Unicode normalization have separate buckets.
groups: {g: {node_limit: 1, by: username}}
steps:
  - {at: 1s, search: bob, user: bob, group: g, takes: 3s, expect: 200}
  - {at: 2s, search: capital, user: Bob, group: g, expect: 200}
  - {at: 2s, search: blank, user: "b ob", group: g, expect: 200}
  - {at: 2s, search: prefix, user: username|bob, group: g, expect: 200}   # OpenSearch's internal format for a principal
  - {at: 3s, search: same, user: bob, group: g, expect: 429}              # bob's own bucket is full

  - {at: 5s, search: composed, user: "caf\u00e9", group: g, takes: 3s, expect: 200}
  - {at: 6s, search: combining, user: "cafe\u0301", group: g, expect: 200}         # e plus a combining accent
