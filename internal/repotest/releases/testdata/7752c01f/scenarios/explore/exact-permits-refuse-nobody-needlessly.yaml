about: When two searches race for one permit, at least one is admitted and the limit is never exceeded.
groups:
  g: {node_limit: 1}
explore:
  node: m1
  actors:
    first: [{search: first, group: g}]
    second: [{search: second, group: g}]
  observe: {first: first.status, second: second.status, peak: permits.m1.g.peak}
expect:
  - first == 200 or second == 200
  - peak <= 1
  - sometimes: first == 200 and second == 200   # one after the other
  - sometimes: first == 200 and second == 429
  - sometimes: first == 429 and second == 200
under:
  submitted:
    - fails: first == 200 or second == 200
    - peak <= 1
    - sometimes: first == 200 and second == 429
