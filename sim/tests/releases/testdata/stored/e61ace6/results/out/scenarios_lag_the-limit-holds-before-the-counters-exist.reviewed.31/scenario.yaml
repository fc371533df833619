# yaml-language-server: $schema=../../sim/scenario/schema.json
# Case C03
version: 1
name: A new group's limit holds before its counters exist, and nobody else is charged
about: >-
  Between publishing a state and telling its listeners, a group can refuse
  searches and has no counters. Without the rule such a rejection is counted on
  DEFAULT_WORKLOAD_GROUP.
seed: 31
cluster: {managers: 3, data: 3}
steps:
  - {at: 1s, hold: {node: d2, step: applier.published}}            # opens the window on d2
  - at: 1s
    put_group: {id: put, name: late, resiliency_mode: enforced, resource_limits: {memory: 0.1}, throttling: {attribute: group, node_limit: 1}}
  - {at: 2s, get_groups: {id: seen, via: d2, local: true}}         # readable, while its listeners are parked
  - {at: 3s, search: {id: a, group: late, via: d2, service_time: 10s}}
  - {at: 4s, search: {id: b, group: late, via: d2}}
  - {at: 5s, get_stats: {id: early, group: late, via: d2}}
  - {at: 5s, get_stats: {id: before, group: DEFAULT_WORKLOAD_GROUP, via: d2}}
  - {at: 6s, expect: [put.status == 0, 'permits("d2", "late").held == 1']}   # the change waits for d2
  - {at: 6s, release: {node: d2, step: applier.published}}
  - {at: 7s, get_stats: {id: after, group: late, via: d2}}
  - {at: 8s, search: {id: c, group: late, via: d2}}
expect:
  - put.status == 200
  - seen.groups == ["late"]
  - a.status == 200 and a.permit
  - b.status == 429
  - c.status == 429
  - early.total_throttled == 0 and before.total_throttled == 0
  - after.total_throttled == 0                     # b is not counted after the fact
  - stats("d2", "late").total_throttled == 1       # c
  - stats("d2", "DEFAULT_WORKLOAD_GROUP").total_throttled == 0
  - outcomes("d2", "late").throttled == 2
  - outcomes("d2", "late").uncounted == 1
  - stats("DEFAULT_WORKLOAD_GROUP").total_completions == 0
under:
  submitted:
    breaks: [rejection_attribution]
    expect:
      - b.status == 429 and c.status == 429
      - before.total_throttled == 1                # b, on a group that it does not belong to
      - stats("d2", "late").total_throttled == 1
      - stats("d2", "DEFAULT_WORKLOAD_GROUP").total_throttled == 1
      - outcomes("d2", "late").uncounted == 0
