about: With acquire=rollback, two searches racing for one free permit can both be throttled.
switches: {acquire: rollback}   # each sees the other's increment until it is rolled back
groups:
  g: {node_limit: 1}
explore:
  node: m1
  actors:
    first: [{search: first, group: g}]
    second: [{search: second, group: g}]
  observe: {first: first.status, second: second.status, peak: permits.m1.g.peak, buckets: permits.m1.g.buckets}
expect:
  - fails: first == 200 or second == 200
  - peak <= 1 and buckets == 0   # the limit is never exceeded
  - sometimes: first == 200 and second == 200
  - sometimes: first == 200 and second == 429
