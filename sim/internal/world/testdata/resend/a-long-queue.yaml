about: Each of many queued updates gets 200, and their history can still be checked.
cluster: {failure_detection: opensearch, data: 2}
groups: {g: {node_limit: 9}}
steps:
  - {at: 1s, lead: m1, allow_no_effect: true}
  - {at: 5s, delay: applier.received, node: d2, for: 3s}
  - {at: 5s, put_group: g, node_limit: 1, via: d1, every: 10ms, times: 40, expect: 200}
  - {at: 5s, put_group: g, node_limit: 2, via: m2, every: 10ms, times: 40, expect: 200}
  - {at: 5s, put_group: g, resiliency_mode: soft, via: m3, every: 20ms, times: 20, expect: 200}
  - {at: 5s, get_groups: read, via: d1, every: 100ms, times: 50, expect: 200}
  - {at: 6s, crash: m1, for: 5s}
