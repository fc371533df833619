about: The leader loses a data node, so the coordinator disconnects from it too, although their own link is intact.
cluster: {managers: 1, data: 2, coordinators: 1, failure_detection: opensearch, indices: {logs: {shards: 2, replicas: 0}}}
groups: {g: {shared_limit: 20, by: username}}
load: {w: {group: g, users: 6, via: c1, rate: 2/s, takes: 2s, for: 50s}}
steps:
  - {at: 1s, link: [m1, d1], loss: 1, for: 45s}
