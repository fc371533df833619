about: With monitor=rejects, a group in monitor mode throttles searches.
switches: {monitor: rejects}
groups:
  watched: {node_limit: 1, resiliency_mode: monitor}
explore:
  node: m1
  before:
    - {search: first, group: watched, hold: true}
  actors:
    second: [{search: second, group: watched}]
    leave: [{end: first}]
  observe: {second: second.status, permit: second.permit}
expect:
  - fails: second == 200
  - sometimes: second == 200 and permit   # after the first search is cancelled
  - never: second == 200 and not permit
