about: A change of "by" starts a whole backlog at once and without permits, so the search pool rejects other groups' searches.
profile: "3.11"
cluster: {nodes: 1, latency: 0s, workers: 4, queue: 20}
groups:
  batch: {node_limit: 2, queue: 100}
  careful: {node_limit: 2, queue: 100}
load:
  backlog: {group: batch, user: etl, burst: 60, from: 1s, takes: 1s}
  drained: {group: careful, user: etl, burst: 60, from: 20s, takes: 1s}
steps:
  - {at: 1.5s, search: before, takes: 10ms, expect: 200}
  - {at: 2.5s, put_group: batch, by: username}
  - {at: 2.6s, search: bystander, takes: 10ms, expect: 429}
  # The mitigation: remove the queue first, which evicts nobody, and let the backlog drain.
  - {at: 21s, put_group: careful, queue: none}
  - {at: 55s, put_group: careful, by: username}
  - {at: 55.1s, search: spared, takes: 10ms, expect: 200}
expect:
  - load.backlog.rejected > 20
  - load.drained.served == 60
