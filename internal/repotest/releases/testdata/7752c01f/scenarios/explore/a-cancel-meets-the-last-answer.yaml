about: A search whose cancellation races with its last shard response ends once and releases its permit once.
groups:
  g: {node_limit: 1}
explore:
  node: m1
  actors:
    client: [{search: one, user: bob, group: g}]
    leave: [{end: one}]   # the client disconnects
  observe:
    one: one.status   # 0 means no response
    completed: outcomes.m1.completed
    cancelled: outcomes.m1.cancelled
    buckets: permits.m1.g.buckets
expect:
  - completed + cancelled == 1
  - buckets == 0
  - sometimes: one == 0 and cancelled == 1
  - sometimes: one == 0 and completed == 1
  - sometimes: one == 200 and completed == 1
