about: After a transfer to a paused manager has failed, one to any manager passes over it and over one that is down.
cluster: {managers: 5, data: 1}
steps:
  - {at: 1s, lead: m1}
  - {at: 3s, crash: m2, for: 20s}
  - {at: 5s, pause: m3, for: 8s}
  - {at: 5500ms, put_group: a, node_limit: 1, via: m1}
  - {at: 6s, lead: m3, allow_no_effect: true}
  - {at: 8s, lead: any}
  - {at: 9s, expect: 'state.d1.leader in [m4, m5]'}
