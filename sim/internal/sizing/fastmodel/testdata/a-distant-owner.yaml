# A search that waits for the bucket's owner must not delay later arrivals.
cluster: {managers: 1, data: 3, latency: 25ms}
groups: {g: {node_limit: 1, shared_limit: 2}}
load:
  a: {users: 2, group: g, via: [d1,d2,d3], rate: 60/s, for: 10s, takes: {mean: 20ms}}
