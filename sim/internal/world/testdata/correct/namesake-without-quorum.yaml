about: A second node claims the name of one of two managers.
seed: 98
cluster: {nodes: 2, failure_detection: fast}
groups: {g: {shared_limit: 2, by: username}}
load: {w: {group: g, users: 8, rate: 1/s, takes: 600ms, via: all, for: 190s}}
steps:
  - {at: 3s, pause: m2, for: 40s}
  - {at: 4500ms, join: m2}
