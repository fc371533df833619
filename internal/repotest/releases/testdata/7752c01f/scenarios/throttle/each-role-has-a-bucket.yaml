about: With a per-role limit, users who are charged to the same role share a bucket.
users: {ann: [analyst], ben: [analyst], cleo: [admin, analyst]}
groups: {teams: {node_limit: 1, by: role}}
steps:
  - {at: 1s, search: ann, user: ann, group: teams, takes: 3s, expect: 200}
  - {at: 2s, search: ben, user: ben, group: teams, expect: 429}
  - {at: 2s, search: cleo, user: cleo, group: teams, expect: 200}      # charged to admin, which sorts first
