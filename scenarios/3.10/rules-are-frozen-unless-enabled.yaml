about: OpenSearch loads no rules while workload management is monitor_only, so a trial of a rule in that mode counts nothing.
cluster: {managers: 1, data: 1}
groups: {trial: {node_limit: 1, resiliency_mode: monitor}}
steps:
  - {at: 1s, put_settings: {wlm.workload_group.mode: monitor_only}, expect: 200}
  - {at: 2s, put_rule: logs, group: trial, indices: [logs], expect: 200}
  - {at: 20s, search: frozen, user: alice, index: logs, expect: 200}
  # Try rules with workload management enabled instead. The group's own mode, monitor, throttles nobody.
  - {at: 21s, put_settings: {wlm.workload_group.mode: enabled}, expect: 200}
  - {at: 30s, search: loaded, user: alice, index: logs, expect: 200}
expect:
  - fails: stats.m1.trial.total_completions == 2
  - stats.m1.trial.total_completions >= 1 and loaded.permit
under:
  reviewed: [stats.m1.trial.total_completions == 2]
  submitted: [stats.m1.trial.total_completions == 2]
