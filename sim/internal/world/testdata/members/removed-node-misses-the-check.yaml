about: A removed coordinator that falls silent for good loses its shared permit at the check after five minutes.
cluster: {failure_detection: opensearch, managers: 1, data: 1, coordinators: 2}
groups: {g: {shared_limit: 1}}
steps:
  - {at: 1s, link: [c1, m1], loss: 1, for: 6m}
  - {at: 40s, search: held, group: g, via: c1, takes: 10s}
  - {at: 41s, link: [c1, rest], loss: 1, for: 320s}
  - {at: 345s, search: trigger, group: g, via: c2, expect: 429}
  - {at: 355s, search: later, group: g, via: c2, expect: 200}
