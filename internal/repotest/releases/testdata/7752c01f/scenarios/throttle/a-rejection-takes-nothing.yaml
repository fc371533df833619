about: Throttled searches hold no permits, so the bucket is free as soon as the admitted search finishes.
groups: {one: {node_limit: 1}}
load:
  refused: {group: one, via: m1, every: 5ms, from: 2s, for: 2s}
steps:
  - {at: 1s, search: first, group: one, takes: 5s, expect: 200}
  - {after: first, search: next, group: one, expect: 200}
expect:
  - load.refused.throttled == 400
