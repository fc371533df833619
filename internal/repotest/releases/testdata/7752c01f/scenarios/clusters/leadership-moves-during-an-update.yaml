about: An update that races with a leadership transfer either succeeds or returns 503, outcome unknown.
cluster: {managers: 3, data: 1}
explore:
  actors:
    update: [{put_group: late, via: d1, id: put}]
    move: [{lead: m2}]
  observe: {put: put.status, leader: state.d1.leader}
expect:
  - put in [200, 503]   # OpenSearch retries the update instead of returning 503
  - sometimes: put == 200
  - sometimes: put == 503
