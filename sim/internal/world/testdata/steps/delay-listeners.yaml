about: listeners are slow on one node
steps:
  - {at: 5s, delay: applier.notify, node: d1, by: 3s, for: 20s}
  - {at: 6s, put_group: a, expect: took > 3s}
  - {at: 40s, put_group: a, resource_limits: {memory: 0.2}, expect: took < 1s}
