about: An update is not sent again if its leader is only paused.
cluster: {failure_detection: opensearch, data: 2}
groups: {g: {node_limit: 9}}
steps:
  - {at: 1s, lead: m1, allow_no_effect: true}
  - {at: 5s, pause: m1, for: 50s}
  - {at: 20s, put_group: g, node_limit: 1, via: d1, expect: [503, error.reason contains "outcome unknown"]}
  - {at: 20s, get_groups: read, via: d1, expect: 200}
