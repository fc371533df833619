about: a link is slow in one direction
cluster: {latency: 1ms}
steps:
  - {at: 1s, search: before, expect: took < 100ms}
  - {at: 2s, link: [m1, [d1, d2, d3]], latency: 300ms, one_way: true, for: 10s}
  - {at: 3s, search: during, expect: took > 300ms}
  - {at: 20s, search: after, expect: took < 100ms}
