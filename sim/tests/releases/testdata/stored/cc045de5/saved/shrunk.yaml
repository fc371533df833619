# check: expect load.web.throttled > 0
# message: expectation failed: load.web.throttled is 0, expected > 0
# seed: 0
# repeat: wlmsim run out/whole.3.10.yaml --seed 0
about: "10 of 10 seeds fail; 10 of 10 without steps.slow (delay). No control met the expectation, so nothing was removed."
cluster:
  managers: 3
  data: 3
  failure_detection: opensearch
groups:
  g: {node_limit: 50}
load:
  web: {group: g, via: m1, burst: 3, from: 1s}
steps:
  - {at: 0s, delay: applier.notify, node: m1, by: 1ms, id: slow}
expect:
  - load.web.throttled > 0
