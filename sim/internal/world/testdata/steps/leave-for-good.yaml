about: a node leaves and does not return
steps:
  - {at: 1s, leave: leader}
  - {at: 30s, search: last, via: d1, expect: 200}
