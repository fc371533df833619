about: A limit is still exact after being changed 100 times under load.
groups: {g: {node_limit: 10}}
load:
  steady: {group: g, rate: 200/s, for: 12s, takes: {mean: 100ms}}
  last: {group: g, burst: 60, from: 20s, takes: 2s}            # 10 searches on each of the 6 nodes
steps:
  - {at: 2s, every: 200ms, times: 50, put_group: g, node_limit: 1, via: m1}
  - {at: 2100ms, every: 200ms, times: 50, put_group: g, node_limit: 10, via: m2}
  - {at: 14s, put_group: g, node_limit: 4, via: m3, expect: 200}
expect:
  - load.steady.throttled > 100
  - load.last.served == 24
