about: A data node that is cut off again while it waits for its return loses its shared permits.
cluster: {managers: 1, data: 2, coordinators: 1, indices: {logs: {shards: 1, replicas: 1}}}
groups: {g: {shared_limit: 1}}
steps:
  - {at: 1s, pause: d1, for: 42s}
  - {at: 2s, delay: applier.notify, node: d1, for: 2m}
  - {at: 50s, search: held, group: g, via: d1, takes: 1m}
  - {at: 51s, search: behind, group: g, via: c1, expect: 429}
  - {at: 52s, link: [d1, rest], loss: 1, for: 1m}
  - {at: 100s, search: later, group: g, via: c1, expect: 200}
