about: An update goes to the only manager again once that has restarted.
cluster: {failure_detection: opensearch, managers: 1, data: 2}
groups: {g: {node_limit: 9}}
steps:
  - {at: 5s, delay: applier.received, node: d2, for: 3s}
  - {at: 5s, put_group: g, node_limit: 1, via: d1, expect: 200}
  - {at: 6s, crash: m1, for: 10ms}
