about: the leadership moves
steps:
  - {at: 5s, lead: m3}
  - {at: 8s, expect: state.d1.leader == m3}
  - {at: 9s, lead: m2}
  - {at: 12s, expect: state.d1.leader == m2}
  - {at: 13s, lead: any}
expect:
  - state.d1.leader != m2
