cluster: {managers: 1, data: 4, indices: {logs: {shards: 4, takes: {p50: 80ms, p99: 400ms}}}}
groups: {reports: {node_limit: 2, shared_limit: 3}}
load:
  reports: {group: reports, rate: 70/s, for: 10s, via: {d1: 4, d2: 2, d3: 1, d4: 1}}
