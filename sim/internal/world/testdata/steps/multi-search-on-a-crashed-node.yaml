about: a multi-search of a node that crashes
steps:
  - {at: 1s, search: lost, searches: 2, via: d1, takes: 5s, expect: [0, len(items) == 2, 'items[1].error.reason == "connection reset"']}
  - {at: 2s, crash: d1, for: 5s}
  - {at: 3s, search: refused, searches: 2, via: d1, expect: [0, 'items[0].error.reason == "connection refused"']}
