about: A coordinator that takes no part in the search is cut off. A mutant relies on this fault excusing nothing.
cluster: {managers: 1, data: 2, coordinators: 2}
groups: {g: {shared_limit: 1}}
steps:
  - {at: 1s, link: [c2, rest], loss: 1, for: 60s}
  - {at: 50s, search: s, group: g, via: c1}
