cluster: {managers: 1, data: 3, workers: 4, queue: 20, latency: 300us, indices: {logs: {shards: 3, takes: {mean: 50ms}}}}
load:
  all: {rate: 85/s, for: 10s, via: [d1, d2, d3], timeout: 150ms}
