about: the first message after a partition opens a new connection
cluster: {failure_detection: fast, managers: 1, data: 1, latency: 10ms, indices: {logs: {takes: 0s}}}
steps:
  - {at: 1s, search: first, expect: took == 40ms}
  - {at: 2s, link: [m1, rest], loss: 1, for: 10ms}
  - {at: 3s, search: after, expect: took == 80ms}
  - {at: 4s, search: next, expect: took == 40ms}
