about: A paused owner's buckets are throttled until its removal after 33 s, and again when it resumes and grants permits that nobody waits for.
# The only shard is on d1.
groups: {g: {shared_limit: 2, by: username}}
load:
  users: {users: 40, every: 200ms, group: g, via: m1, for: 65s}   # d3 owns about a third of their buckets
steps:
  - {at: 5s, pause: d3, for: 45s}
expect:
  - load.users.until(4s).throttled == 0
  - load.users.from(27s).until(35s).throttled > 0
  - load.users.from(40s).until(49s).throttled == 0   # d3 is removed
  - load.users.from(55s).throttled > 0               # the leaked permits last five minutes
