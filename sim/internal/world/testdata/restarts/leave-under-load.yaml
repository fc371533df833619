about: A clean shutdown of one coordinator must be no worse for a client than its crash.
cluster: {coordinators: 2, data: 1}
groups: {app: {node_limit: 6}}
load:
  web: {group: app, every: 20ms, takes: 50ms, for: 3s, retry: {attempts: 3, statuses: [0]}}
steps:
  - {at: 1s, leave: c1}
expect:
  - load.web.served == load.web.sent
