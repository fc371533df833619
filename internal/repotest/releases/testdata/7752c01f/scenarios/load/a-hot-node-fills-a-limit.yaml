about: Searches queue on one slow data node and hold their permits longer, so unchanged traffic is throttled.
cluster: {coordinators: 1, workers: 4, indices: {logs: {shards: 3, takes: 20ms}}}
groups: {g: {node_limit: 10}}
load:
  web: {group: g, every: 50ms, for: 15s, size: 0}
steps:
  - {at: 2s, delay: shards, node: d2, by: 500ms, for: 10s, id: hot}
expect:
  - load.web.until(2s).throttled == 0
  - load.web.during(hot).throttled > 100   # of 200; four threads finish only 77 shards of 520 ms in 10 s
  - load.web.from(13s).throttled == 0
