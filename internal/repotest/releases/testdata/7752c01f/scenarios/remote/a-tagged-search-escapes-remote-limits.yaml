about: A search tagged by a local rule carries a group ID that the remote cluster does not know, so it bypasses the remote limits.
cluster: {managers: 1, data: 1}
groups: {analytics: {node_limit: 10}}
rules: {alice: {group: analytics, users: [alice]}}
remotes:
  far:
    groups: {analytics: {node_limit: 1}}                               # same name, different ID
    rules: {logs: {group: analytics, indices: [logs]}}
steps:
  - {at: 1s, search: holder, user: bob, index: "far:logs", takes: 5s, expect: 200}
  - {at: 2s, search: untagged, user: bob, index: "far:logs", expect: 429}
  - {at: 2s, search: tagged, user: alice, index: "far:logs"}
  - {at: 2s, search: by-shard, user: bob, index: "far:logs", ccs_minimize_roundtrips: false, expect: 200}   # shard requests are never throttled
expect:
  - tagged == 200
under:
  submitted: [tagged == 400]   # here the header conflicts with the rule
  reviewed: [tagged == 400]
