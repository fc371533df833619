about: A search fails over as soon as the connection to its data node closes, and its permit returns on time.
cluster: {coordinators: 1, data: 2, indices: {logs: {shards: 2, replicas: 1}}}
groups: {app: {node_limit: 1}}
steps:
  - {at: 2s, search: first, group: app, takes: 200ms, expect: [200, shards.failed == 0, took < 400ms]}
  - {at: 2100ms, crash: d2}
  - {at: 2450ms, search: next, group: app, expect: 200}
