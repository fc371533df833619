about: A fixed one-second backoff cuts retry traffic sharply, but clients return in waves and the backlog drains slowly.
groups: {g: {node_limit: 2}}
load:
  herd: {group: g, via: m1, clients: 100, for: 10s, takes: 50ms, retry: {attempts: 1000, wait: 1s}}
expect:
  - load.herd.served > 300                             # the limit allows about 400 in 10s
  - load.herd.attempts < 5000                          # over 40,000 without backoff
