about: Replica selection avoids a paused data node only once a few searches wait for it, and those can fill a small limit.
cluster: {coordinators: 2, indices: {logs: {shards: 3, replicas: 1, takes: 20ms}}}
groups: {small: {node_limit: 1}, large: {node_limit: 10}}
load:   # each coordinator selects replicas by its own searches
  small: {group: small, via: c1, every: 200ms, for: 13s}
  large: {group: large, via: c2, every: 200ms, for: 13s}
steps:
  - {at: 2s, pause: d2, for: 10s, id: gc}
  - {at: 11s, expect: [permits.c2.large.held >= 1, permits.c2.large.held <= 4]}   # all others use the replicas
expect:
  - load.small.until(2s).throttled == 0
  - load.small.during(gc).throttled > 25   # of 50: all after the first search that is sent to d2
  - load.large.throttled == 0
