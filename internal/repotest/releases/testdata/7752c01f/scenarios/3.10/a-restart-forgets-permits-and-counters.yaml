about: Restarting a node resets its permits and its stats.
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: lost, group: g, via: d1, takes: 60s}
  - {at: 2s, search: refused, group: g, via: d1, expect: 429}
  - {at: 3s, crash: d1, for: 5s}
  - {at: 20s, get_stats: g, via: d1, expect: total_throttled == 0, allow_no_effect: true}   # the 429 above is no longer counted
  - {at: 21s, search: next, group: g, via: d1, expect: 200}
