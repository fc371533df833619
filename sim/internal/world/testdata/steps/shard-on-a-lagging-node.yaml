about: a shard that a lagging node does not know yet is a failure
cluster: {data: 2}
steps:
  - {at: 1s, delay: applier.received, node: d2, for: 5s}
  - {at: 2s, create_index: fresh, shards: 2}
  - {at: 3s, search: partial, index: fresh, via: d1, expect: [200, shards.failed == 1]}
  - {at: 3s, search: whole, index: fresh, via: d1, allow_partial: false, expect: 'error.reason == "Partial shards failure"'}
