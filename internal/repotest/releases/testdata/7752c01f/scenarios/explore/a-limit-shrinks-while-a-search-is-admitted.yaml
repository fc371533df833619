about: A search that races with a lowered limit is checked against the limit in the one cluster state that it read.
groups:
  g: {node_limit: 2}
explore:
  node: m1
  actors:
    update: [{put_group: g, node_limit: 1}]
    first: [{search: first, group: g, hold: true}]
    second: [{search: second, group: g}]
  observe: {first: first.status, second: second.status, peak: permits.m1.g.peak, counted: stats.g.total_throttled}
expect:
  - peak <= 2
  - never: first == 429 and second == 429
  - sometimes: second == 200 and peak == 2      # the old limit
  - sometimes: second == 429 and counted == 1   # the new limit
  - sometimes: first == 429 and counted == 1
under:
  submitted:
    - peak <= 2
    - sometimes: second == 200 and peak == 2
    - sometimes: second == 429 and counted == 1
    - sometimes: first == 429 and second == 429   # a known bug; see a-rollback-refuses-everybody.yaml
