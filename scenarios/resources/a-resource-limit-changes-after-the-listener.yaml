about: OpenSearch checks resource limits against the groups that its listener has seen, so a raised limit is late by the registration lag.
# The update is acknowledged only after the listeners have run, so a client that waits for that sees the new limit.
cluster: {managers: 1, data: 1, processors: 4, indices: {logs: {takes: 30s, cpu: 1}}}
groups: {heavy: {resource_limits: {cpu: 0.3}}}
steps:
  - {at: 1s, search: first, group: heavy, via: d1, expect: 200}
  - {at: 4s, delay: applier.published, node: d1, for: 5s}
  - {at: 5s, put_group: heavy, resource_limits: {cpu: 0.9}, expect: [200, took > 3s]}
  - {at: 6s, search: during, group: heavy, via: d1, takes: 1ms, expect: 429}
  - {at: 9100ms, search: later, group: heavy, via: d1, takes: 1ms, expect: 200}
