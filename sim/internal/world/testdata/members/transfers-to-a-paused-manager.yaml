about: Two transfers to a paused manager fail, and the leader can lead again later.
steps:
  - {at: 5s, pause: m3, for: 8s}
  - {at: 5500ms, put_group: a, node_limit: 1}
  - {at: 6s, lead: m3, every: 2s, times: 2, allow_no_effect: true}
  - {at: 9s, pause: m1, for: 3s}
  - {at: 40s, lead: m1}
  - {at: 60s, put_group: b, node_limit: 1, expect: 200}
