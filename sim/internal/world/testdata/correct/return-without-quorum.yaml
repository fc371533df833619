about: A manager that returns after its leave does not restore the quorum.
cluster: {nodes: 3, failure_detection: fast}
groups: {g: {shared_limit: 2, by: username}}
load: {w: {group: g, users: 8, rate: 2/s, takes: 600ms, via: m1, from: 130s, for: 60s}}
steps:
  - {at: 2s, leave: m3, for: 78s}
  - {at: 70s, crash: m2, for: 150s}
