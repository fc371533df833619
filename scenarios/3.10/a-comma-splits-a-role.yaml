about: The security plugin splits a role's name at commas, so the roles "a,b" and "a" share a bucket in OpenSearch 3.10.
cluster: {managers: 1, data: 1}
users: {ann: ["a,b"], bob: [a], eve: [a-b]}
groups: {g: {node_limit: 1, by: role}}
steps:
  - {at: 1s, search: first, user: ann, group: g, via: d1, takes: 5s, expect: 200}
  - {at: 2s, search: second, user: bob, group: g, via: d1}
  - {at: 3s, search: renamed, user: eve, group: g, via: d1, expect: 200}   # a name without a comma is safe
expect:
  - second == 429
breaks:
  3.10: [buckets_distinct]
  submitted: [buckets_distinct]
under:
  reviewed: [second == 200]
