about: A 429 response names the workload group, the user and the limit that was reached.
groups: {g: {node_limit: 1, by: username}}
steps:
  - {at: 1s, search: first, user: alice, group: g, takes: 3s, expect: 200}
  - {at: 2s, search: second, user: alice, group: g, expect: [429, error.type == "rejected_execution_exception"]}
expect:
  - second.error.reason contains "workload group [g] for username [alice] reached its per-node limit of 1"
under:
  reviewed:
    - fails: second.error.reason contains "alice"
  submitted:
    - fails: second.error.reason contains "alice"
