about: A search waits for the end of a one-way partition that blocks the response of its shard.
cluster: {managers: 1, data: 1}
steps:
  - {at: 1s, search: cut, takes: 2s, expect: [200, took > 8s, took < 20s]}
  - {at: 2s, link: [d1, m1], loss: 1, one_way: true, for: 8s}
