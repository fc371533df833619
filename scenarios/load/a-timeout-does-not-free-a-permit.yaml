about: Searches wait for a paused data node and hold their permits, despite a timeout or a client that has given up.
cluster: {coordinators: 1, indices: {logs: {shards: 3, takes: 20ms}}}
groups: {a: {node_limit: 8}, b: {node_limit: 8}, c: {node_limit: 8}}
load:
  plain: {group: a, every: 200ms, for: 15s}
  timed: {group: b, every: 200ms, for: 15s, timeout: 500ms}
  impatient: {group: c, every: 200ms, for: 15s, cancel_after: 1s}
steps:
  - {at: 2s, pause: d2, for: 10s, id: gc}
expect:   # of the 50 searches of each load during the pause, 8 get a permit
  - load.plain.during(gc).throttled >= 42
  - load.timed.during(gc).throttled >= 42
  - load.impatient.during(gc).throttled >= 42
