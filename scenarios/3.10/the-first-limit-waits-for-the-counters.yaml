about: OpenSearch's listener creates the counters before it turns the throttle on, so the cluster's first limit loses no count.
cluster: {managers: 1, data: 1}
steps:
  - {at: 1s, delay: wlm.map_write_begin, node: d1, for: 5s}
  - {at: 2s, put_group: g, node_limit: 1, expect: 200}
  - {at: 3s, search: first, group: g, via: d1, takes: 2s, expect: 200}
  - {at: 4s, search: second, group: g, via: d1}
  - {at: 7s, search: third, group: g, via: d1, takes: 2s, expect: 200}
  - {at: 8s, search: fourth, group: g, via: d1, expect: 429}
expect:
  - second == 200
  - stats.d1.g.total_throttled == 1
breaks:
  3.10: [permits_required]
under:
  reviewed: [second == 429]
