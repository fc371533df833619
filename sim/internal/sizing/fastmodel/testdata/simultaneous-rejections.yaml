# Retries on replicas meet full queues at the instants at which slots become free.
cluster: {managers: 1, data: 3, latency: 50us..150us, workers: 7, queue: 30, indices: {all: {shards: 3}, logs: {shards: 18, replicas: 1, takes: {mean: 60ms}}}}
groups: {g: {node_limit: 20}}
load:
  warm-up: {index: all, every: 100ms, for: 400ms}
  l: {group: g, users: 3, index: logs, from: 2s, for: 5s, via: all, size: 10, rate: 8/s, burst: 5, retry: {attempts: 3, wait: 50ms, factor: 2, jitter: full}}
