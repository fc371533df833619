about: A partitioned leader returns 503 instead of a stale list of workload groups.
cluster: {managers: 3, data: 1}
explore:
  actors:
    cut: [{link: [m1, rest], loss: 1}]   # m1 is the initial leader
    client: [{put_group: late, via: m2, id: put}, {get_groups: read, via: m1}]
  observe: {put: put.status, read: read.status, groups: len(read.groups)}
expect:   # m1 checks with a quorum before it responds; OpenSearch does not
  - put in [200, 503] and read in [200, 503]
  - never: put == 200 and read == 200 and groups == 0
  - sometimes: put == 200 and read == 503
  - sometimes: put == 503
