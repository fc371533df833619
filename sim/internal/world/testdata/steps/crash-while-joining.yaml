about: a node crashes at the moment it starts to join
steps:
  - {at: 1s, join: d4, expect: status == 503}
  - {at: 1s, crash: d4, for: 1s}
  - {at: 20s, search: later, via: d4, expect: 200}
