about: A node that lags rejects a valid update of a group, because it validates the update against its own state.
# d1 does not know the group's limit yet, and "by" needs one. An update that repeats the limit is valid in any state.
cluster: {managers: 1, data: 1}
groups: {g: {}}
users: {alice: [], bob: []}
steps:
  - {at: 1s, delay: applier.received, node: d1, for: 40s}
  - {at: 2s, put_group: g, node_limit: 1, via: m1, expect: 200}
  - {at: 35s, put_group: g, by: username, via: d1, expect: 400}
  - {at: 36s, put_group: g, by: username, node_limit: 1, via: d1, expect: 200}
  - {at: 50s, search: first, group: g, user: alice, takes: 5s, expect: 200}
  - {at: 51s, search: second, group: g, user: alice, expect: 429}
  - {at: 52s, search: other_user, group: g, user: bob, expect: 200}
