cluster: {managers: 1, data: 2, workers: 6, indices: {logs: {shards: 2, takes: {mean: 80ms}}}}
groups: {all: {node_limit: 20}}
load:
  impatient: {group: all, clients: 25, think: 50ms, for: 1m, cancel_after: 300ms}
