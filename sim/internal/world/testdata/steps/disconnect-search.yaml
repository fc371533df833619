about: the client of a search disconnects
groups: {late: {node_limit: 1}}
steps:
  - {at: 1s, search: first, group: late, takes: 1m, expect: [0, took < 3s]}
  - {at: 2s, expect: [permits.m1.late.held == 1, first.status == 0]}
  - {at: 3s, end: first}
  - {at: 4s, search: second, group: late, expect: 200}
  - {at: 5s, search: unread, group: late, unread: true, expect: 0}
expect:
  - outcomes.m1.cancelled == 1 and outcomes.m1.completed == 2
