about: A change of a rule is not sent again.
cluster: {failure_detection: opensearch, data: 2}
groups: {g: {node_limit: 9}}
rules: {r: {group: g, users: [ann]}}
steps:
  - {at: 1s, lead: m1, allow_no_effect: true}
  - {at: 5s, delay: applier.received, node: d2, for: 3s}
  - {at: 5s, put_rule: r, group: g, users: [bo], via: d1, expect: [503, error.reason contains "outcome unknown"]}
  - {at: 6s, crash: m1, for: 5s}
