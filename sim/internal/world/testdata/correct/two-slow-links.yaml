about: Two links are slow for the whole run. Neither can make a node seem dead, so no release is lost.
cluster: {managers: 1, data: 2, coordinators: 2}
groups: {g: {shared_limit: 1}}
steps:
  - {at: 0s, link: [c1, data], latency: 20ms}
  - {at: 0s, link: [c2, m1], latency: 60ms}
  - {at: 5s, search: s, group: g, via: c1}
