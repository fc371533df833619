about: >
  The put_group is sent as an update while the first deletion is queued, and then again as a creation, over a slow
  link. The second deletion must not overtake that creation.
cluster: {managers: 1, data: 1, coordinators: 1, failure_detection: opensearch}
groups: {web: {node_limit: 1}}
steps:
  - {at: 0s, link: [c1, m1], latency: 110ms, for: 10s}
  - {at: 1s, delay: applier.notified, node: m1, for: 5s}
  - {at: 2s, create_index: first, via: m1, expect: 200}
  - {at: 2500ms, create_index: second, via: m1, expect: 200}
  - {at: 3s, delete_group: web, via: m1, expect: 200}
  - {at: 4s, put_group: web, node_limit: 2, via: c1, expect: 200}
  - {at: 5s, delete_group: web, via: m1, expect: 200}
