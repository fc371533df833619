about: While a shared bucket's owner is paused, its searches are throttled, until the cluster manager removes it after 33 s.
cluster: {failure_detection: opensearch}   # the only shard is on d1
groups: {g: {shared_limit: 10, by: username}}
load:
  users: {users: 30, every: 250ms, group: g, via: m1, for: 50s}
steps:
  - {at: 5s, pause: d3, for: 45s}
expect:
  - load.users.until(4s).throttled == 0
  - load.users.from(30s).until(35s).throttled > 0
  - load.users.from(40s).throttled == 0
