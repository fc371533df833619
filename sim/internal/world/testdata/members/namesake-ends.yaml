about: A second node with a taken name ends, and the first one keeps the permit of its running search.
seed: 1
cluster: {delays: {applier.received: 3s}, managers: 1, data: 2, coordinators: 1, indices: {logs: {shards: 1, replicas: 1}}}
groups: {g: {shared_limit: 4}}
load:
  web: {group: g, cancel_after: 400ms, via: [c1], every: 1s, takes: 9s, for: 36s}
steps:
  - {at: 2879ms, delay: applier.notify, node: c1, by: 800ms, for: 30s}
  - {at: 3489ms, link: [c1, rest], loss: 1, for: 12s}
  - {at: 24818ms, search: long, group: g, via: c1, takes: 25s}
  - {at: 9821ms, join: c1, expect: 409}
