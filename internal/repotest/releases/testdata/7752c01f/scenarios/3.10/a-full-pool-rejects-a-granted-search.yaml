about: A coordinator's full search pool rejects a search after another node granted its shared permit, unless its group is only monitored.
# Each group's bucket belongs to d1 or d2, so one of its two searches needs the other node.
# The index is missing, so a search that gets past the pool fails with 404 and needs no shard.
cluster: {managers: 1, data: 2, workers: 1, queue: 1, latency: 0s, indices: {logs: {shards: 2}, gone: {}}}
groups:
  g: {shared_limit: 1}
  wide: {shared_limit: 100}
  watched: {shared_limit: 1, resiliency_mode: monitor}
steps:
  - {at: 0s, delete_index: gone, expect: 200}
  - {at: 1s, search: running, via: m1, size: 0, takes: 5s, expect: 200}
  - {at: 2s, search: queued, via: m1, size: 0, expect: 200}
  - {at: 3s, search: one, group: g, via: d1, index: gone}
  - {at: 3500ms, search: two, group: g, via: d2, index: gone}
  - {at: 4s, search: watched_one, group: watched, via: d1, index: gone, expect: 404}
  - {at: 4500ms, search: watched_two, group: watched, via: d2, index: gone, expect: 404}
  - {at: 8s, search: later, group: g, via: m1, size: 0, expect: 200}   # the permit was released
load:
  both: {group: wide, via: data, size: 0, every: 500ms, from: 5s, for: 1s}
expect:
  - load.both.rejected == 2 && load.both.throttled == 0
  - (one.status == 429 && two.status == 404) || (one.status == 404 && two.status == 429)
  - stats.g.total_throttled == 0
  - stats.g.total_completions == 4   # the 404, and the later search with its two shards
