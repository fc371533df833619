about: An update goes to the next leader if its leader leaves the cluster.
cluster: {failure_detection: opensearch, data: 2}
groups: {g: {node_limit: 9}}
steps:
  - {at: 1s, lead: m1, allow_no_effect: true}
  - {at: 5s, delay: applier.received, node: d2, for: 3s}
  - {at: 5s, put_group: g, node_limit: 1, via: d1, expect: 200}
  - {at: 5100ms, put_group: g, resiliency_mode: soft, via: d1, expect: 200}   # is still queued
  - {at: 6s, leave: m1}
