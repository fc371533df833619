about: Searches that arrive just after a cluster's first limit is published can bypass the throttle.
# OpenSearch 3.10 skips the throttle until a cluster state listener has seen a group with a limit.
# If another group already has a limit, there is no such window; see
# explore/the-registration-lag.yaml.
explore:
  node: m1
  actors:
    update: [{put_group: first, node_limit: 1}]
    one: [{search: one, group: first, hold: true}]
    two: [{search: two, group: first, hold: true}]
  observe: {one: one.permit, two: two.permit, status: two.status}
expect:
  - never: one and two
  - sometimes: one and status == 429
  - sometimes: two and not one
