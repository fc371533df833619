about: With no data node left to own its bucket, a shared_limit is treated as unset.
# After the crashes, searches fail because their shards are unavailable, but none is throttled.
groups: {g: {shared_limit: 1}}
load:
  before: {group: g, via: m1, burst: 5, from: 5s, takes: 1s}
  after: {group: g, via: m1, burst: 5, from: 20s, takes: 1s}
steps:
  - {at: 10s, crash: d1}
  - {at: 10s, crash: d2}
  - {at: 10s, crash: d3}
expect:
  - load.before.throttled == 4
  - load.after.throttled == 0 and load.after.failed == 5
