# The partition loses releases to the owner d2. It may still count their permits after its namesake has stopped.
seed: 36
cluster: {managers: 1, data: 2, coordinators: 1, failure_detection: opensearch, indices: {logs: {shards: 1, replicas: 1}}}
groups: {g: {shared_limit: 20}}
load: {web: {group: g, via: [c1, d2], every: 1s, takes: 3s, for: 65s}}
steps:
  - {at: 3s, link: [d2, rest], loss: 1, for: 45s, allow_no_effect: true}
  - {at: 47995ms, join: d2, allow_no_effect: true}
