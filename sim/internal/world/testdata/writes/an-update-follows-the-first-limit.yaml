about: An update that needs a limit does not fail because its node has not yet published that of the step before it.
cluster: {managers: 1, data: 1}
groups: {web: {}}
steps:
  - {at: 1s, delay: applier.received, node: d1, by: 100ms, for: 5s}
  - {at: 2s, put_group: web, node_limit: 2, via: m1, expect: 200}
  - {at: 2.05s, put_group: web, by: username, via: d1, expect: 200}
