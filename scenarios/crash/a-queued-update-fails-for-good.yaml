about: Without a majority, only the update that was being published can still take effect after its 503.
groups: {web: {node_limit: 10}, export: {node_limit: 10}}
load:
  export: {group: export, via: d1, burst: 5, takes: 500ms, from: 90s}
steps:
  - {at: 1s, lead: m1, allow_no_effect: true}
  - {at: 10s, pause: m2, for: 70s}
  - {at: 10s, pause: m3, for: 70s}
  - {at: 11s, put_group: web, node_limit: 20, expect: 503}
  - {at: 16s, put_group: export, node_limit: 1, expect: 503}
expect:
  - load.export.throttled == 0
