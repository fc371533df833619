# Cause: boom, which gives the probe a 503 and the load errors.
cluster: {managers: 1, data: 1, coordinators: 1}
load: {web: {every: 500ms, from: 1s, for: 2s}}
steps:
  - {at: 1500ms, crash: d1, for: 1s, id: boom}
  - {at: 0s..3s, pause: m1, for: 50ms, id: x1}
  - {at: 2s, search: probe}
expect:
  - probe == 200 and load.web.failed == 0
