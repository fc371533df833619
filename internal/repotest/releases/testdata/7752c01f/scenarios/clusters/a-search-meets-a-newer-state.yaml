about: A search that races with the deletion of its index always releases its permit.
cluster: {managers: 1, data: 2, indices: {logs: {shards: 2, takes: 0s}}}
groups:
  g: {node_limit: 1}
explore:
  actors:
    drop: [{delete_index: logs, expect: 200}]
    search: [{search: search, via: d2, user: bob, group: g, index: logs}]
  observe: {search: search.status, error: search.error.type, failed: search.shards.failed, held: permits.d2.g.held}
expect:   # as in OpenSearch
  - held == 0
  - search in [200, 404]
  - sometimes: search == 200 and failed == 0
  - sometimes: search == 200 and failed == 1                 # one data node has deleted its shard
  - sometimes: error == "search_phase_execution_exception"   # both data nodes have
  - sometimes: error == "index_not_found_exception"          # the coordinator has applied the deletion
