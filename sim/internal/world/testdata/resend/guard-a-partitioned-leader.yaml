about: An update is not sent again if its leader is only cut off.
cluster: {failure_detection: opensearch, data: 2}
groups: {g: {node_limit: 9}}
steps:
  - {at: 1s, lead: m1, allow_no_effect: true}
  - {at: 5s, delay: applier.received, node: d2, for: 3s}
  - {at: 5s, put_group: g, node_limit: 1, via: d1, expect: [503, error.reason contains "outcome unknown"]}
  - {at: 6s, link: [m1, rest], loss: 1, for: 50s}
  - {at: 20s, put_settings: {search.max_keep_alive: 1h}, via: d1, expect: [503, error.reason contains "outcome unknown"]}
