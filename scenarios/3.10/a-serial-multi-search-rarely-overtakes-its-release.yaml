about: Most items of a sequential multi-search are served under a shared limit of 1, since each release is sent before the next request.
# On real nodes the request sometimes overtakes the release, which throttled 2 to 14% of the items in four runs.
# This network keeps the order of the two on one thread, so `wlmsim run` throttles none. A Go test on several threads may.
cluster: {managers: 1, data: 1, latency: 0s, indices: {logs: {shards: 1}}}
groups: {g: {shared_limit: 1}}
steps:
  - {at: 2s, search: warm, group: g, via: m1, size: 0, expect: 200}
  - {at: 4s, search: serial, searches: 100, max_concurrent: 1, group: g, via: m1, takes: 5ms, expect: 200}
  - {at: 10s, search: parallel, searches: 2, max_concurrent: 2, group: g, via: m1, takes: 1s}
expect:
  - count(serial.items, .status == 200) >= 75
  - any(parallel.items, .status == 429)   # the limit does apply to concurrent items
