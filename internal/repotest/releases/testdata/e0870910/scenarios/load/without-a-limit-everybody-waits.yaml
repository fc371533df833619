about: Without a limit, a noisy neighbor fills the search queues, so another user's searches are slow or rejected.
# The same load as in a-noisy-neighbour-stays-outside.yaml.
cluster:
  managers: 1
  data: 2
  workers: 8
  queue: 300
  indices: {logs: {shards: 2, takes: {mean: 20ms}}}
groups: {portal: {}}
load:
  quiet: {user: alice, group: portal, rate: 20/s, for: 10s}
  noisy: {user: mallory, group: portal, rate: 400/s, from: 4s, for: 5s, takes: 100ms}
expect:
  - load.quiet.latency.p90 > 1s
  - load.quiet.failed > 0                              # rejected by full queues
