about: clocks are wrong
steps:
  - {at: 1s, clock: m1, by: 8h}
  - {at: 2s, put_group: a, expect: 200}
  - {at: 3s, clock: m1, by: -8h}
  - {at: 4s, put_group: a, resource_limits: {memory: 0.2}, expect: 200}
