# Searches with shared permits leave their coordinator's queue together, and then choose replicas.
cluster: {managers: 1, data: 3, workers: 3, queue: 10, indices: {logs: {shards: 6, replicas: 1, takes: {mean: 30ms}}}}
groups: {g: {node_limit: 1, shared_limit: 8}}
load:
  l: {group: g, rate: 6/s, searches: 8, for: 15s, via: data, cancel_after: 400ms, allow_partial: false}
