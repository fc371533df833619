about: A group in monitor mode is never rejected for exceeding its resource limits, on either the coordinator or the data node.
cluster: {processors: 2, data: 1, indices: {logs: {takes: 10s, cpu: 1}}}
groups:
  watched: {resiliency_mode: monitor, resource_limits: {cpu: 0.2}}
steps:
  - {at: 1s, search: heavy, group: watched, via: d1, expect: 200}
  - {at: 4s, search: local, group: watched, via: d1, takes: 1ms}
  - {at: 5s, search: remote, group: watched, via: m1, takes: 1ms}
expect:
  - local == 200 and remote == 200
  - stats.watched.total_rejections == 0
under:
  reviewed:
    - local == 429 and remote == 429
  submitted:
    - local == 429 and remote == 429
