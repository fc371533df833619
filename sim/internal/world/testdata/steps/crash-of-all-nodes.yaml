about: all nodes crash, one returns at a new address
steps:
  - {at: 1s, put_group: a}
  - {at: 5s, crash: d1, for: 5s, new_address: true}
  - {at: 20s, crash: all}
expect:
  - state.d1.version == state.m1.version and state.d1.members == 6
