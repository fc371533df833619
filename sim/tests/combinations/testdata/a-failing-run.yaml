about: A run that fails, with a fault, a load and a group whose limit the report draws.
seed: 17
cluster:
  coordinators: 1
  indices:
    orders: {shards: 3, replicas: 1, takes: 60ms}
groups: {shop: {node_limit: 4}}
load:
  web: {group: shop, index: orders, rate: 20/s, for: 10s}
steps:
  - {at: 3s, crash: d2, for: 2s}
expect:
  - load.web.throttled == 0
