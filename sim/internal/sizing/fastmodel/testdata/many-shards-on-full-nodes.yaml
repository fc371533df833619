cluster: {managers: 1, data: 3, processors: 4, queue: 40, latency: 300us, indices: {logs: {shards: 24, replicas: 1, takes: {mean: 40ms}}}}
load:
  all: {rate: 25/s, for: 40s, via: [d1, d2, d3], size: 0}
