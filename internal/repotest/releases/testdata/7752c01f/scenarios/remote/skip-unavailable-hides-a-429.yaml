about: With skip_unavailable, a search throttled by a remote cluster returns 200 with no failed shards and none of that cluster's hits.
cluster: {managers: 1, data: 1}
remotes:
  far:
    groups: {guests: {node_limit: 1}}
    rules: {logs: {group: guests, indices: [logs]}}
steps:
  - {at: 1s, search: holder, index: "far:logs", takes: 10s, expect: 200}
  - {at: 2s, search: told, index: "logs,far:logs", expect: 429}
  - {at: 3s, put_settings: {cluster.remote.far.skip_unavailable: true}, expect: 200}
  - {at: 4s, search: untold, index: "logs,far:logs", expect: [200, clusters.skipped == 1, shards.total == 1, shards.failed == 0]}
expect:
  - stats.far-guests.total_throttled == 2
