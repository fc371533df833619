about: A node that has not yet learned that it owns a shared bucket throttles that bucket's searches, even on an idle cluster.
# d2 crashes, so its buckets move to d1, which receives the new cluster state late. Until it
# does, their users, about half of all, are throttled.
cluster: {data: 2, settings: {cluster.publish.timeout: 2s}}
groups:
  g: {shared_limit: 1, by: username}
load:
  while: {users: 30, group: g, via: m1, burst: 30, from: 15s}
  later: {users: 30, group: g, via: m1, burst: 30, from: 25s}
steps:
  - {at: 5s, delay: applier.received, node: d1, for: 15s}
  - {at: 6s, crash: d2}
expect:
  - load.while.throttled > 0
  - load.later.throttled == 0
