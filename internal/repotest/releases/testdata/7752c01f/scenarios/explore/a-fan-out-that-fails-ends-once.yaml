about: A search that races with both an index deletion and a client disconnect ends exactly once.
groups:
  g: {node_limit: 1}
explore:
  node: m1
  actors:
    client: [{search: one, group: g, index: logs}]
    drop: [{delete_index: logs}]
    leave: [{end: one}]   # the client disconnects
  observe:
    status: one.status
    type: one.error.type
    completed: outcomes.m1.completed
    failed: outcomes.m1.failed
    cancelled: outcomes.m1.cancelled
    buckets: permits.m1.g.buckets
expect:
  - completed + failed + cancelled == 1
  - buckets == 0
  - sometimes: status == 200 and completed == 1
  - sometimes: status == 0 and failed == 1
  - sometimes: status == 0 and cancelled == 1
  - sometimes: type == "index_not_found_exception"   # on the coordinator, after the permit was acquired
  - sometimes: type == "search_phase_execution_exception"   # on the data node
