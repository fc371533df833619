about: stats, settings, rules and indices
cluster: {indices: {logs: {}, more: {shards: 4, takes: 1ms}}}
groups: {late: {node_limit: 1}}
steps:
  - {at: 2s, put_rule: all, group: late, users: [alice], expect: 200}
  - {at: 10s, search: first, user: alice, index: logs, takes: 1s, expect: [200, permit]}
  - {at: 10s, search: second, user: alice, index: logs, expect: 429}
  - {at: 12s, get_stats: late, expect: total_throttled == 1}
  - {at: 12s, get_stats: late, via: d1, expect: [200, total_throttled == 0]}
  - {at: 13s, delete_rule: all, expect: 200}
  - {at: 20s, search: third, user: alice, index: logs, expect: [200, not permit]}
  - {at: 22s, put_settings: {wlm.workload_group.mode: monitor_only}, expect: 200}
  - {at: 23s, put_group: late, resource_limits: {memory: 0.2}, expect: 500}
  - {at: 24s, search: wide, index: more, expect: [200, shards.total == 4]}
  - {at: 25s, delete_index: more, expect: 200}
  - {at: 26s, search: lost, index: more, expect: [404, error.type == "index_not_found_exception"]}
