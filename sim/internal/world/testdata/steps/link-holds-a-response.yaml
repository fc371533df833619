about: an answer waits for the end of a cut
cluster: {failure_detection: fast, data: 2}
steps:
  - {at: 1s, search: cut, via: d2, takes: 500ms, expect: [200, took > 12s, took < 20s]}
  - {at: 1200ms, link: [d2, rest], loss: 1, one_way: true, for: 12s}
