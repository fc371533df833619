about: A running search of one shard ends on time if only its coordinator's messages are blocked, but waits if the shard's response is.
cluster: {managers: 1, data: 1}
steps:
  - {at: 1s, search: hits, takes: 2s, expect: [200, took < 3s]}
  - {at: 1s, search: none, takes: 2s, size: 0, expect: [200, took < 3s]}
  - {at: 2s, link: [m1, d1], loss: 1, one_way: true, for: 8s}
  - {at: 15s, search: blocked, takes: 2s, expect: [200, took > 8s, took < 20s]}
  - {at: 16s, link: [d1, m1], loss: 1, one_way: true, for: 8s}
