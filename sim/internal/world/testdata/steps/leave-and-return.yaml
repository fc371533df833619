about: a node leaves and returns
steps:
  - {at: 1s, leave: d3, for: 60s}
  - {at: 60s, expect: state.m1.members == 5}
  - {at: 120s, expect: [state.m1.members == 6, state.d3.version == state.m1.version]}
