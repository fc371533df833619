# check: expect (put == 200) == (second == 429)
# message: expectation failed: put == 200 is false, expected second == 429, which is true
# seed: 2
# repeat: wlmsim run out/race.3.10.yaml --seed 2
about: "8 of 10 seeds fail; 0 of 10 without steps.boom (crash). The expectation holds with --seed 4 --set steps.boom.at=2.2ms --set steps.boom.for=1.039s"
seed: 2
cluster:
  data: 2
  coordinators: 1
groups:
  reports: {node_limit: 2}
steps:
  - {at: 0s, search: warm, takes: {p50: 1s, p99: 3s}}
  - {after: warm, put_group: reports, node_limit: 1, id: put, allow_no_effect: true}
  - {after: warm, at: 19.4ms, crash: leader, id: boom, for: 1.392s}
  - {at: 15s, search: first, group: reports, takes: 2s}
  - {at: 16s, search: second, group: reports}
expect:
  - "(put == 200) == (second == 429)"
