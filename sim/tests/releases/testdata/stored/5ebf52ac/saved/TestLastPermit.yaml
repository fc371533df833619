# test: TestLastPermit, scenario 2a7f964d
# check: never first == 429 and second == 429
# message: forbidden outcome is possible: a schedule ends with first = 429 and second = 429, so (first == 429 and second == 429) is true
# schedule: first×3 second×4 first×6 second×5
# repeat: wlmsim explore testdata/wlmsim/TestLastPermit.yaml --schedule 'first×3 second×4 first×6 second×5'
switches: {acquire: rollback}
groups:
  g: {node_limit: 1}
explore:
  node: m1
  actors:
    first: [{search: first, group: g, hold: true}]
    second: [{search: second, group: g, hold: true}]
expect:
  - never: first == 429 and second == 429
