about: The cluster manager stops waiting for a node that crashes during an update, well before the publish timeout.
steps:
  - {at: 5s, delay: applier.received, node: d1}   # d1 stalls before applying the update, then crashes
  - {at: 5s, put_group: g, node_limit: 1, expect: [200, took > 3s, took < 12s]}
  - {at: 8s, crash: d1, for: 20s}
