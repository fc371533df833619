about: A cross-cluster search does not send the throttle's principal to the remote cluster.
cluster: {managers: 1, data: 1}
groups: {analytics: {node_limit: 5, by: username}}
remotes:
  far: {}
steps:   # no local shards, so any leak is between clusters
  - {at: 1s, search: minimized, user: alice, group: analytics, index: "far:logs", expect: [200, permit]}
  - {at: 2s, search: by-shard, user: alice, group: analytics, index: "far:logs", ccs_minimize_roundtrips: false, expect: 200}
breaks:
  submitted: [principal_stays]
