about: With fast failure detection, nodes that return from a partition do not make the healthy data nodes drop each other.
cluster: {failure_detection: fast, data: 6, coordinators: 2, indices: {logs: {shards: 6, takes: 500ms}}}
load: {web: {via: data, every: 250ms, for: 2m}}
steps:
  # Neither coordinator has shards or gets searches. Each returns with suspicions of the other nodes.
  - {at: 2s, link: [c1, c2, rest], loss: 1, for: 12s, every: 30s, times: 4}
expect: [load.web.partial == 0, load.web.failed == 0]
