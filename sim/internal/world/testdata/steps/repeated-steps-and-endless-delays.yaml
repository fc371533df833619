about: steps repeat, and delays end with the run
groups: {late: {node_limit: 1}}
steps:
  - {at: 1s, delay: datanode.answer, node: d1}
  - {at: 2s, search: same, group: late, every: 1s, times: 3}
expect:
  - outcomes.m1.completed + outcomes.m1.throttled == 3
  - permits.m1.late.peak == 1
