cluster: {managers: 1, data: 3, indices: {logs: {shards: 3, takes: {mean: 50ms}}}}
load:
  all: {rate: 50/s, for: 10s}
