about: A data node that waits for its return keeps the shared permits of its running searches.
cluster: {managers: 1, data: 2, indices: {logs: {shards: 1, replicas: 1}}}
groups: {g: {shared_limit: 2}}
load: {web: {group: g, via: d1, every: 500ms, takes: 20s, from: 20s, for: 15s}}
steps:
  - {at: 1s, pause: d1, for: 12s}
  - {at: 2s, delay: applier.notify, node: d1, by: 4s, for: 38s}
  - {at: 13500ms, put_group: other, node_limit: 3, via: m1, every: 1s, times: 22}
expect: [load.web.served == 2]
