about: A search over the limit is throttled even while another group's counters are being registered.
groups:
  g: {node_limit: 1}
explore:
  node: m1
  actors:
    update: [{put_group: other}]   # writes to the map of counters
    first: [{search: first, group: g, hold: true}]
    second: [{search: second, group: g}]
  observe:
    first: first.status
    second: second.status
    both: first.permit and second.permit
    counted: stats.g.total_throttled
expect:
  - first == 429 or second == 429 or both
  - counted <= 1
  - sometimes: first == 429
  - sometimes: second == 429
  - sometimes: both   # one after the other
under:
  submitted:
    - fails: first == 429 or second == 429 or both
    - sometimes: second == 429
