about: A restarted OpenSearch node limits nobody by rule until its first refresh of the rules, 5 s after its start.
cluster: {managers: 1, data: 1, coordinators: 1}
groups: {g: {node_limit: 1}}
rules: {logs: {group: g, indices: [logs]}}
steps:
  - {at: 1s, crash: c1, for: 5s}
  - {at: 9s, search: holder, group: g, takes: 20s, expect: 200}
  - {at: 9500ms, search: by_header, group: g, expect: 429}   # a header needs no rule
  - {at: 10s, search: early, user: alice, index: logs}
  - {at: 15s, search: late, user: alice, index: logs, expect: 429}
expect:
  - fails: early.status == 429
under:
  reviewed: [early.status == 429]
  submitted: [early.status == 429]
