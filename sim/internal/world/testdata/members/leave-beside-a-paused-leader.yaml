# The pause makes the first outcome unknown. That excuses nothing, because the next leader must remove d2.
cluster: {managers: 3, data: 2}
steps:
  - {at: 3s, pause: leader, for: 5s}
  - {at: 3100ms, leave: d2}
