cluster: {managers: 1, data: 3, indices: {logs: {shards: 2, takes: {mean: 60ms}}}}
groups: {all: {node_limit: 3}}
load:
  patient: {group: all, rate: 80/s, for: 10s, retry: {attempts: 3, wait: 50ms, factor: 2, jitter: full}}
