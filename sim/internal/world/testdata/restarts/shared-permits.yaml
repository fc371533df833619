about: The shared permits of a crashed coordinator return as soon as its connections close.
cluster: {coordinators: 2, data: 2}
groups: {app: {shared_limit: 1}}
load:
  web: {group: app, via: c2, every: 100ms, takes: 10ms, from: 2300ms, for: 10s}
steps:
  - {at: 2s, search: first, group: app, via: c1, takes: 20s}
  - {at: 2100ms, crash: c1}
expect:
  - load.web.throttled == 0
