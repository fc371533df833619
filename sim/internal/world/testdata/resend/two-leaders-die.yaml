about: An update is sent a third time if the next leader dies too.
cluster: {failure_detection: opensearch, data: 2}
groups: {g: {node_limit: 9}}
steps:
  - {at: 1s, lead: m1, allow_no_effect: true}
  - {at: 5s, delay: applier.received, node: d2, for: 12s}
  - {at: 5s, put_group: g, node_limit: 1, via: d1, expect: 200}
  - {at: 6s, crash: m1, for: 2s}
  - {at: 12s, crash: leader, for: 2s}
