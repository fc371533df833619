cluster: {managers: 1, data: 3, workers: 4, queue: 20, indices: {logs: {shards: 3, replicas: 1, takes: {mean: 50ms}}}}
load:
  all: {rate: 70/s, for: 10s, size: 0}
