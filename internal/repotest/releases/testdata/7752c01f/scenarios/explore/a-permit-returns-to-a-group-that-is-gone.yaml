about: A search that outlives its group never releases a permit of a new group with the same name.
groups:
  g: {node_limit: 1}
explore:
  node: m1
  before:
    - {search: first, group: g, hold: true}
  actors:
    remake: [{delete_group: g}, {put_group: g, node_limit: 1}]
    leave: [{end: first}]
    second: [{search: second, group: g}]
  observe:
    second: second.status
    permit: second.permit
    cancelled: outcomes.m1.cancelled
    buckets: permits.m1.g.buckets
expect:
  - buckets == 0
  - cancelled == 1
  - sometimes: second == 429
  - sometimes: second == 200 and permit
  - sometimes: second == 200 and not permit   # between deletion and re-creation
