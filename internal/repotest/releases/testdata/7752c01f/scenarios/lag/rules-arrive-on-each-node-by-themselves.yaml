about: Each node refreshes its rules periodically, so a new or deleted rule takes effect only at the next refresh.
cluster:
  settings: {wlm.rule.sync_refresh_interval_ms: 30000}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: first, group: g, takes: 60s, expect: 200}
  - {at: 2s, put_rule: logs, group: g, indices: [logs], expect: 200}
  - {at: 3s, search: early, index: logs, expect: 200}
  - {at: 35s, search: late, index: logs, expect: 429}
  - {at: 36s, delete_rule: logs, expect: 200}                  # a deletion lags too
  - {at: 37s, search: still, index: logs, expect: 429}
  - {at: 65s, search: free, index: logs, expect: 200}
