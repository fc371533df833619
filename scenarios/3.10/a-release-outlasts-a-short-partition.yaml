about: A release that is sent into a partition of 40 s arrives after it, although the owner was removed and the connection was closed meanwhile.
# Linux resends the bytes of a closed socket for about 53 s. A longer partition loses the release.
cluster: {managers: 1, data: 1, coordinators: 1}
groups:
  g: {shared_limit: 1}
steps:
  - {at: 0s, delay: coordinator.merged, node: c1, id: held}   # holds the search just before the release
  - {at: 2s, search: first, group: g, expect: [200, permit]}
  - {at: 6s, expect: permits.d1.g.shared == 1}
  - {at: 7s, link: [d1, rest], loss: 1, for: 40s}
  - {at: 8s, end: held}
  - {at: 45s, expect: [state.m1.members == 2, permits.d1.g.shared == 1]}
  - {at: 65s, expect: [state.m1.members == 3, permits.d1.g.shared == 0]}
  - {at: 66s, search: next, group: g, expect: 200}
