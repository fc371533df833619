about: A partitioned node's shared permits are granted to other searches while its own are still running.
cluster: {managers: 1, data: 1, coordinators: 2}   # so that d1 owns the bucket, whatever the group's ID
groups: {g: {shared_limit: 1}}
steps:
  - {at: 5s, search: long, group: g, via: c1, takes: 1m}
  - {at: 6s, search: refused, group: g, via: c2, expect: 429}
  - {at: 10s, link: [c1, rest], loss: 1, for: 45s}
  - {at: 40s, search: early, group: g, via: c2, expect: 429}   # c1 is removed after 33 s
  - {at: 46s, search: second, group: g, via: c2, expect: [200, permit]}
