cluster: {managers: 1, data: 3, indices: {logs: {shards: 3, takes: {p50: 60ms, p99: 500ms}}}}
groups: {dashboards: {node_limit: 1, by: username}}
load:
  dashboards: {users: 20, group: dashboards, rate: 60/s, for: 10s}
  nightly: {user: etl, clients: 4, think: 100ms, for: 10s, takes: {mean: 80ms}}
