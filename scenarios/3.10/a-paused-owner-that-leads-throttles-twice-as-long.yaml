about: A paused owner that is also the leader must be replaced before it can be removed, so its buckets are throttled for 65 s.
cluster:
  nodes: 3   # as in wlmsim up: each is a manager and a data node
  indices: {logs: {}, other: {}}
  placement: balanced   # the only shard of other is on m2
groups: {g: {shared_limit: 2, by: username}}
load:
  users: {users: 40, every: 200ms, group: g, index: other, via: m2, for: 85s}   # m1 owns about a third of their buckets
steps:
  - {at: 5s, pause: m1, for: 85s}   # m1 is the first leader
expect:
  - load.users.until(4s).throttled == 0
  - load.users.from(50s).until(65s).throttled > 0   # a follower would have been removed at 38s
  - load.users.from(78s).throttled == 0             # the new leader has removed m1
