about: With counters=plain and count_failure=swallows_rejection, creating a group can let another group's search bypass its limit.
switches: {counters: plain, count_failure: swallows_rejection}
groups:
  g: {node_limit: 1}
explore:
  node: m1
  before:
    - {search: first, group: g, hold: true}
  actors:
    update: [{put_group: other}]
    second: [{search: second, group: g}]
  observe: {second: second.status, permit: second.permit}
expect:
  - fails: second == 429
  - sometimes: second == 429
  - not permit
