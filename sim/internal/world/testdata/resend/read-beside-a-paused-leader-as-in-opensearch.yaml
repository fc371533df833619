about: A read of the groups waits for a silent leader, and goes to the next one if that is elected within 30 s.
cluster: {failure_detection: opensearch}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, pause: leader, for: 60s}
  - {at: 1100ms, get_groups: early, via: d1, expect: [503, error.type == "cluster_manager_not_discovered_exception"]}
  - {at: 15s, get_groups: late, via: d1, expect: [200, g in groups]}
