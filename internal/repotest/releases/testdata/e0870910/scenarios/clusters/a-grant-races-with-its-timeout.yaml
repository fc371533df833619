about: A shared permit that is granted after its 200 ms timeout still returns to its owner.
cluster: {managers: 1, data: 1}
groups:
  g: {shared_limit: 1}   # d1 owns the bucket
explore:
  stall: 300ms           # without it, the grant always arrives in time
  actors:
    client: [{search: one, group: g, via: m1}]
  observe: {one: one, held: permits.d1.g.shared}
expect:
  - held == 0
  - sometimes: one == 200
  - sometimes: one == 429   # although the bucket had room, as in OpenSearch
