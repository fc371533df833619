about: A read through a node that is cut off is never stale, also after a queue of updates.
cluster: {managers: 3, data: 2, failure_detection: opensearch}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, delay: applier.published, node: d2, for: 5s}
  - {at: 2s, put_group: g, node_limit: 3, every: 50ms, times: 32}
  - {at: 10s, link: [d1, rest], loss: 1, for: 80s}
  - {at: 12s, put_group: g, node_limit: 2, via: m1}
  - {at: 85s, get_groups: seen, via: d1}
