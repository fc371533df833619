about: A search without partial results retries each shard of a node that dies, and not only the first.
generated: true   # so that clients_isolated checks the failover
cluster: {managers: 1, data: 3, failure_detection: opensearch, indices: {logs: {shards: 12, replicas: 1}}}
steps:
  - {at: 1s, search: strict, allow_partial: false, takes: 2s}
  - {at: 2s, crash: d2}
