about: An update whose second copy finds its group deleted gets 404. Its step must not create the group again.
cluster: {failure_detection: opensearch, data: 2}
groups: {g: {node_limit: 9}}
steps:
  - {at: 1s, lead: m1, allow_no_effect: true}
  - {at: 5s, delay: applier.received, node: d2, for: 3s}
  - {at: 5s, put_group: g, node_limit: 1, via: d1, expect: 404}
  - {at: 6s, link: [d1, [m2, m3]], latency: 3s, for: 4s}
  - {at: 6s, crash: m1, for: 20s}
  - {at: 6100ms, delete_group: g, via: m2, expect: 200}
  - {at: 30s, get_groups: late, via: m2, expect: [200, g not in groups]}
