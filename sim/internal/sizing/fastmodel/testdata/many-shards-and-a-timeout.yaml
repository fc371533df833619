cluster: {managers: 1, data: 2, processors: 8, indices: {logs: {shards: 16, takes: {p50: 20ms, p99: 150ms}}}}
groups: {all: {node_limit: 4}}
load:
  wide: {group: all, rate: 40/s, for: 10s, timeout: 250ms}
