about: A cluster manager that leaves while it catches up gets no vote, which would cost the other its quorum.
cluster: {managers: 2, data: 1, latency: 30ms}
steps:
  - {at: 1s, leave: m2, for: 2s}
  - {at: 3010ms, delay: applier.notified, node: m2, id: lag}
  - {at: 4200ms, leave: m2}
  - {at: 4240ms, end: lag}
  - {at: 10s, put_group: g, via: m1, expect: 200}
