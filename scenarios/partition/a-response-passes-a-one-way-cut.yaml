about: A search of one shard ends on time if its coordinator's messages are blocked while it runs, since the response takes the open direction.
cluster: {managers: 1, data: 1}
steps:
  - {at: 1s, search: hits, takes: 2s, expect: [200, took < 3s]}
  - {at: 1s, search: none, takes: 2s, size: 0, expect: [200, took < 3s]}
  - {at: 2s, link: [m1, d1], loss: 1, one_way: true, for: 8s}
