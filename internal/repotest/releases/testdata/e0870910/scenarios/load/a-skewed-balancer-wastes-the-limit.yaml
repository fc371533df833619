about: Because node_limit is per node, a skewed load balancer causes throttling on one node while others have permits to spare.
cluster: {workers: 48}   # a thread for every permit, so that the two loads do not slow each other down
groups: {even: {node_limit: 8}, skewed: {node_limit: 8}}
load:
  even: {group: even, via: [d1, d2, d3], rate: 75/s, for: 10s, takes: {mean: 200ms}}
  skewed: {group: skewed, via: {d1: 8, d2: 1, d3: 1}, rate: 75/s, for: 10s, takes: {mean: 200ms}}
expect:
  - load.even.throttled_share < 15%     # about 4%
  - load.skewed.throttled_share > 18%   # about 34%
