about: A search that is tagged at home carries a group ID that the remote cluster does not know, so that cluster's rules and limits miss it.
cluster: {managers: 1, data: 1}
groups: {analytics: {node_limit: 10}}
rules: {alice: {group: analytics, users: [alice]}}
remotes:
  far:
    groups: {analytics: {node_limit: 1}}                               # the same name, but another ID
    rules: {logs: {group: analytics, indices: [logs]}}
steps:
  - {at: 1s, search: holder, user: bob, index: "far:logs", takes: 5s, expect: 200}
  - {at: 2s, search: untagged, user: bob, index: "far:logs", expect: 429}
  - {at: 2s, search: tagged, user: alice, index: "far:logs"}
  - {at: 2s, search: by-shard, user: bob, index: "far:logs", ccs_minimize_roundtrips: false, expect: 200} # shard requests are never throttled
expect:
  - tagged == 200
under:
  submitted: [tagged == 400]                                           # a header and a rule conflicted
  reviewed: [tagged == 400]
