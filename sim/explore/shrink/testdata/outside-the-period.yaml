# Cause: hog. Trap: late gives the load errors, but only after the period that the expectation reads.
cluster: {managers: 1, data: 1, coordinators: 1}
groups: {g: {node_limit: 1}}
load: {web: {group: g, every: 500ms, takes: 10ms, from: 1s, for: 4s}}
steps:
  - {at: 1100ms..4s, search: hog, group: g, takes: 1s}
  - {at: 3s..4s, crash: d1, for: 1s, id: late}
expect:
  - load.web.until(3s).served == 4
