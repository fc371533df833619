about: A manager that was down at one transfer takes the next, a second after its restart.
cluster: {data: 1, failure_detection: opensearch}
steps:
  - {at: 2s, crash: m3, for: 2116ms}
  - {at: 2100ms, put_group: a, node_limit: 1, via: m1}
  - {at: 2435ms, lead: m3, allow_no_effect: true}
  - {at: 5116ms, lead: m3}
  - {at: 10s, expect: state.d1.leader == m3}
