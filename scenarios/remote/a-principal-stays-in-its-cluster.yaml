about: If the principal were a header, as in the submitted pull request, the user's name would reach every remote cluster.
cluster: {managers: 1, data: 1}
groups: {analytics: {node_limit: 5, by: username}}
remotes:
  far: {}
steps:                                                                 # no local shard is searched, so only the link can leak
  - {at: 1s, search: minimized, user: alice, group: analytics, index: "far:logs", expect: [200, permit]}
  - {at: 2s, search: by-shard, user: alice, group: analytics, index: "far:logs", ccs_minimize_roundtrips: false, expect: 200}
breaks:
  submitted: [principal_stays]
