about: An acknowledged update survives a leader crash, while one that returns 503 may or may not have been applied.
cluster: {managers: 3, data: 1}
explore:
  actors:
    update: [{put_group: late, via: d1, id: put}, {get_groups: here, via: d1, local: true}]
    crash: [{crash: m1}]
  observe: {put: put.status, read: here.status, here: len(here.groups)}
expect:
  - put in [200, 503]   # OpenSearch retries the update instead of returning 503
  - never: put == 200 and read == 200 and here == 0
  - sometimes: put == 200
  - sometimes: put == 503 and here == 0
  - sometimes: put == 503 and here == 1
