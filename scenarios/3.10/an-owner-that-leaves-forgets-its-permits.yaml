about: When a shared bucket's owner crashes, the new owner starts from zero, so up to twice the limit can run.
# Each user is limited to one search. Users whose bucket was on d3 can start a second after the crash.
groups:
  g: {shared_limit: 1, by: username}
load:
  before: {users: 30, group: g, via: m1, burst: 30, from: 5s, takes: 1m}
  after: {users: 30, group: g, via: m1, burst: 30, from: 20s, takes: 1s}
steps:
  - {at: 10s, crash: d3}
expect:
  - load.after.served > 0      # about a third of the buckets were on d3
  - load.after.throttled > 0   # the other owners still count their permits
