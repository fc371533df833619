about: Because node_limit is per coordinator, two dedicated coordinators admit twice the limit, however many data nodes there are.
cluster: {managers: 1, data: 3, coordinators: 2, indices: {logs: {shards: 6}}}
groups: {g: {node_limit: 3}}
load:
  burst: {group: g, burst: 20, takes: 2s}                              # round-robin across c1 and c2
steps:
  - {at: 1s, expect: [permits.c1.g.held == 3, permits.c2.g.held == 3, permits.d1.g.held == 0]}
  - {at: 5s, crash: c2, for: 2s}
  - {at: 6s, search: whole, group: g, expect: [200, shards.failed == 0]} # c2 has no shards
expect:
  - load.burst.served == 6
