about: nodes join
steps:
  - {at: 1s, join: d4, expect: 200}
  - {at: 1s, join: d1, expect: 409}
  - {at: 2s, join: m4, expect: 200}
expect:
  - state.m1.members == 8
