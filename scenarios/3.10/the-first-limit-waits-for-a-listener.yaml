about: The cluster's first limit gives no permits during the registration lag, but the limit of a second group does.
cluster: {managers: 1, data: 1}
groups: {first: {}, second: {}}
steps:
  - {at: 1s, delay: applier.notify, node: d1, for: 2s}
  - {at: 1s, put_group: first, node_limit: 1, expect: 200}
  - {at: 2s, expect: state.d1.groups.first.node_limit == 1}
  - {at: 2s, search: early, group: first, via: d1, expect: 200}
  - {at: 4s, search: later, group: first, via: d1, expect: [200, permit]}

  - {at: 5s, delay: applier.notify, node: d1, for: 2s}
  - {at: 5s, put_group: second, node_limit: 1, expect: 200}
  - {at: 6s, search: on_time, group: second, via: d1, expect: [200, permit]}
expect:
  - not early.permit
under:
  reviewed: [early.permit]
  submitted: [early.permit]
