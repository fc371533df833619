about: A search is charged to the role that sorts first, regardless of the order in which the user's roles are listed.
users: {ann: [b-team, a-team], ben: [a-team, b-team]}
groups: {teams: {node_limit: 1, by: role}}
steps:
  - {at: 1s, search: ann, user: ann, group: teams, takes: 3s, expect: 200}
  - {at: 2s, search: ben, user: ben, group: teams}
expect:
  - ben.status == 429
under:
  reviewed:
    - fails: ben.status == 429
  submitted:
    - fails: ben.status == 429
