about: A setting that has waited 30 s behind other updates fails with 503, and is never applied.
groups: {web: {node_limit: 1}}
load:
  web: {group: web, via: d1, burst: 5, every: 1s, takes: 500ms, from: 15s, for: 45s}
steps:
  - {at: 10s, delay: applier.published, node: d3, for: 45s}
  - {at: 10s, put_settings: {search.max_keep_alive: 1h}, expect: 200}
  - {at: 12s, put_settings: {search.max_keep_alive: 2h}, expect: 200}
  - at: 14s
    put_settings: {wlm.workload_group.mode: disabled}
    expect: [503, took >= 30s, took < 31s, error.type == "process_cluster_event_timeout_exception"]
expect:
  - load.web.throttled_share > 79%
