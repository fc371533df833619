about: Without latency, searches, steps and the ends of faults happen at the same instants, so any extra wait can reorder them.
cluster:
  coordinators: 2
  latency: 0s
  failure_detection: opensearch
  indices:
    logs: {shards: 2, replicas: 1, takes: 100ms}
groups: {g: {node_limit: 2, shared_limit: 1}}
load:
  first: {group: g, every: 100ms, burst: 3, for: 4s}
  second: {group: g, every: 50ms, for: 4s}
steps:
  - {at: 1s, pause: d1, for: 1s}
  - {at: 1s, put_group: g, node_limit: 3, id: raise}
  - {after: raise, search: probe, group: g}
  - {at: 2s, crash: d2, for: 1s}
