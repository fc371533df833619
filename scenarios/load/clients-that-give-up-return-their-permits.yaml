about: Cancelled searches release their permits, so clients that give up early do not fill the bucket.
groups: {g: {node_limit: 2}}
load:
  impatient: {group: g, via: m1, every: 100ms, for: 10s, takes: 2s, cancel_after: 150ms}
  control: {group: g, via: m1, from: 11s, burst: 3, takes: 1s}
expect:
  - load.impatient.gave_up == 100
  - load.control.served == 2   # afterwards, the bucket has exactly its two permits
