about: However a release, a cancellation and a new search interleave, the request queue passes on every permit that is freed.
profile: "3.11"
groups: {g: {node_limit: 1, queue: 1}}
explore:
  node: m1
  actors:
    first: [{search: first, group: g}]
    second: [{search: second, group: g}]
    leaver: [{end: second}]
  observe:
    first: first.status
    second: second.status
    waits: stats.m1.g.queue.completions
    held: permits.m1.g.held
expect:
  - first == 200
  - held == 0
  - never: second == 429
  - sometimes: waits == 1 and second == 200
  - sometimes: waits == 1 and second == 0
