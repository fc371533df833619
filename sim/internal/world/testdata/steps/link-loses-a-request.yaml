about: a request is lost with its stream over a cut
cluster: {failure_detection: fast, data: 2, latency: 100ms}
steps:
  - {at: 1s, search: cut, via: d2, expect: [500, "shards.failed_nodes == [d1]"]}
  - {at: 1150ms, link: [d2, rest], loss: 1, one_way: true, for: 14s}
