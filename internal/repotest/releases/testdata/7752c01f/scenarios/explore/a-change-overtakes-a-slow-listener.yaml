about: Two groups created concurrently both get counters, even if the second is committed before the first one's listeners run.
groups: {other: {node_limit: 1}}   # so that "a" is not the cluster's first limit
explore:
  node: m1
  actors:
    one: [{put_group: a, node_limit: 1, expect: 200}]
    two: [{put_group: b, expect: 200}]   # may commit before the listeners for "a" have run
    search: [{search: search, group: a, expect: 200}]
  observe: {permit: search.permit}
expect:
  - sometimes: permit
  - sometimes: not permit   # the search arrived before its group existed
