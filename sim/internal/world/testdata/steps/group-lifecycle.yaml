about: a group is created, updated and deleted
steps:
  - {at: 1s, get_groups: none, via: d1, expect: [200, len(groups) == 0]}
  - {at: 2s, put_group: g, via: d1, expect: 200}
  - {at: 3s, get_groups: one, via: m2, expect: "groups == [g]"}
  - {at: 4s, put_group: g, node_limit: 1, via: m3, expect: 200}
  - {at: 5s, search: first, group: g, via: d2, takes: 1s, expect: [200, permit]}
  - {at: 5s, search: second, group: g, via: d2, expect: [429, error.type == "rejected_execution_exception"]}
  - {at: 7s, put_group: g, node_limit: none, expect: 200}
  - {at: 8s, search: third, group: g, via: d2, expect: [200, not permit]}
  - {at: 9s, delete_group: g, via: d3, expect: 200}
  - {at: 10s, delete_group: g, via: d3, expect: 404}
  - {at: 10s, get_groups: last, local: true, via: d1, expect: len(groups) == 0}
  - {at: 11s, put_group: g, resiliency_mode: soft, via: leader, expect: 200}
expect:
  - outcomes.d2.g.throttled == 1 and outcomes.d2.completed == 2
