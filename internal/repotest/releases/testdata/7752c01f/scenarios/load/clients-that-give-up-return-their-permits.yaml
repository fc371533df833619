about: Cancelled searches release their permits, so clients that give up early do not fill the bucket.
groups: {g: {node_limit: 2}}
load:
  impatient: {group: g, via: m1, every: 100ms, for: 10s, takes: 2s, cancel_after: 150ms}
expect:
  - load.impatient.gave_up == 100
