about: A new cluster's first rule refresh uses the configured interval, not the five-second default.
cluster: {settings: {wlm.rule.sync_refresh_interval_ms: 1000}}
groups:
  g: {}
steps:
  - {at: 1500ms, put_rule: r, group: g, users: [alice]}
  - {at: 3s, search: one, user: alice, index: logs, expect: 200}
expect:
  - outcomes.m1.g.completed == 1
