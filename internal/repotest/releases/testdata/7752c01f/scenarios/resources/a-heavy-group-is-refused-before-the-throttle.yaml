about: A group near its CPU limit has new searches rejected before the throttle, so they count in total_rejections, not total_throttled.
cluster:
  processors: 4
  data: 1
  indices: {logs: {takes: 30s, cpu: 1}}                # each search uses one CPU
groups:
  heavy: {resource_limits: {cpu: 0.6}, node_limit: 5}
steps:
  - {at: 1s, search: first, group: heavy, via: d1, expect: 200}
  - {at: 1s, search: second, group: heavy, via: d1, expect: 200}   # now at 50% of the node's CPU
  - {at: 1100ms, search: early, group: heavy, via: d1, takes: 1ms, expect: 200}   # usage has not been sampled yet
  - {at: 3s, search: late, group: heavy, via: d1, takes: 1ms, expect: 429}       # over 80% of the limit
expect:
  - late.error.reason contains "already contended"
  - stats.d1.heavy.total_throttled == 0
  - stats.d1.heavy.total_rejections == 1
under:                                                 # here the coordinator and the data node both count it
  reviewed: [stats.d1.heavy.total_rejections == 2]
  submitted: [stats.d1.heavy.total_rejections == 2]
