about: The fuzzer's cluster 1720072, shrunk. A release is sent twice during overlapping partitions.
seed: 1720076
profile: "3.10"
cluster:
  managers: 1
  data: 1
  coordinators: 1
groups:
  hasty: {shared_limit: 1}
steps:
  - {at: 0s, delay: coordinator.merge, node: c1, for: 50ms}
  - {at: 0s, search: s5, group: hasty}
  - {at: 50ms, link: [[c1], [d1]], loss: 1}
  - {at: 30.52s, put_group: a}
  - {at: 3.021s, link: [d1, rest], loss: 1, for: 5s}
