about: An acquire that increments first and rolls back when over the limit can throttle searches while permits are free.
switches: {acquire: rollback}   # a known bug, fixed by acquire: exact
groups:
  g: {node_limit: 2}
explore:
  node: m1
  actors:
    first: [{search: first, group: g}]
    second: [{search: second, group: g}]
    third: [{search: third, group: g}]
  observe:
    first: first.status
    second: second.status
    third: third.status
    peak: permits.m1.g.peak
    buckets: permits.m1.g.buckets
expect:   # with --preemptions 4, all three can be throttled
  - peak <= 2
  - buckets == 0
  - sometimes: third == 429 and peak == 1   # throttled although a permit was free
  - sometimes: third == 429 and peak == 2
  - sometimes: first == 200 and second == 200 and third == 200 and peak == 2
