about: If clients leave after 2 s, a queue of 20 serves more of them than no queue, and a queue of 200 serves far fewer.
# In the long queue, nearly every search gets its permit just before its client leaves, and is then cancelled.
# A real node served 49%, 63% and 13% of the searches.
profile: "3.11"
cluster: {nodes: 1, latency: 0s, workers: 20}
groups:
  plain: {node_limit: 5}
  short: {node_limit: 5, queue: 20}
  long: {node_limit: 5, queue: 200}
load:
  plain: {group: plain, rate: 40/s, for: 30s, takes: 200ms, cancel_after: 2s}
  short: {group: short, rate: 40/s, for: 30s, takes: 200ms, cancel_after: 2s}
  long: {group: long, rate: 40/s, for: 30s, takes: 200ms, cancel_after: 2s}
expect:
  - load.short.served > load.plain.served
  - load.short.gave_up == 0
  - load.short.wait.max < 1s
  - load.long.throttled == 0                           # no 429 warns of the overload
  - load.long.served < load.plain.served * 0.7
