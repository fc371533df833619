about: A workloadGroupId header overrides the rules even if no group has that ID, so any client can opt out of its limit.
cluster: {managers: 1, data: 1}
groups: {analytics: {node_limit: 1}, gone: {}}
rules: {logs: {group: analytics, indices: [logs]}}
steps:
  - {at: 0s, delete_group: gone, expect: 200}
  - {at: 1s, search: holder, index: logs, takes: 5s, expect: [200, permit]}
  - {at: 2s, search: plain, index: logs, expect: 429}
  - {at: 2s, search: unknown, index: logs, group: gone}
expect:
  - unknown == 200 and not unknown.permit
under:
  submitted: [unknown == 400]   # here the header conflicts with the rule
  reviewed: [unknown == 400]
