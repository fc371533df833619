about: A read of the groups ends after 30 s if no leader is elected.
cluster: {failure_detection: fast}   # the default waits for a paused leader
steps:
  - {at: 1s, lead: m1, allow_no_effect: true}
  - {at: 5s, pause: m1, for: 50s}
  - {at: 5s, pause: m2, for: 50s}
  - {at: 5100ms, get_groups: read, via: d1, expect: [503, error.type == "cluster_manager_not_discovered_exception", took < 31s]}
