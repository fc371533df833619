about: A group in monitor mode admits searches over its limit and counts them in total_would_throttle.
groups: {watched: {node_limit: 1, resiliency_mode: monitor}}
steps:
  - {at: 1s, search: first, group: watched, takes: 3s, expect: 200}
  - {at: 2s, search: second, group: watched}
expect:
  - second.status == 200
  - stats.m1.watched.total_would_throttle == 1
under:
  reviewed:
    - fails: second.status == 200
  submitted:
    - fails: second.status == 200
