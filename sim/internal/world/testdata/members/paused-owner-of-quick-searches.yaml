about: Quick searches recover after their owner has paused for 9 s.
groups: {g: {shared_limit: 5}}
cluster: {indices: {logs: {shards: 1, replicas: 2}}}
load:
  web: {every: 200ms, group: g, via: m1, for: 60s}
steps:
  - {at: 5s, pause: owner of g, for: 9s}
expect:
  - load.web.from(25s).throttled == 0
