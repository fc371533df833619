about: Updates stay linearizable and searches keep succeeding while leadership moves repeatedly.
cluster: {data: 2}
groups:
  g: {node_limit: 7}
load:
  steady: {group: g, every: 50ms, for: 20s}
steps:
  - {at: 2s, lead: any, every: 1500ms, times: 10}
  # The history_linearizable invariant checks these reads and updates.
  - {at: 2s, put_group: g, node_limit: 7, via: d1, every: 300ms, times: 50}
  - {at: 2100ms, put_group: g, resource_limits: {cpu: 0.2}, via: m2, every: 300ms, times: 50}
  - {at: 2200ms, get_groups: read, via: m3, every: 300ms, times: 50}
  - {at: 25s, put_group: g, node_limit: 1, expect: [200, took < 1s]}
  - {at: 26s, search: first, group: g, via: d2, takes: 3s, expect: 200}
  - {at: 27s, search: second, group: g, via: d2, expect: 429}
expect:
  - load.steady.served == load.steady.sent   # searches need no leader
