about: As lag/the-limit-holds-before-the-counters-exist, but some seeds have no search between publication and notification.
cluster: {managers: 1, data: 1, latency: 1ms..2ms}
load:
  early: {group: late, via: d1, rate: 1000/s, from: 1s, for: 100ms, takes: 1s}
steps:
  - {at: 0s, delay: applier.published, node: all, by: 0s..2ms}
  - {at: 1050ms, put_group: late, node_limit: 1, via: d1, expect: 200}
expect:
  - load.early.refused > 0
