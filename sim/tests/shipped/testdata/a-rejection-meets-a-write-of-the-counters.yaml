about: As lag/a-rejection-survives-a-change-of-the-counters, but some seeds refuse no search during the write to the map.
cluster: {managers: 1, data: 1, latency: 1ms..2ms}
groups: {busy: {node_limit: 1}}
load:
  refused: {group: busy, via: d1, rate: 500/s, from: 1s, for: 100ms}
steps:
  - {at: 0s, delay: wlm.map_write_begin, node: all, by: 0s..2ms}
  - {at: 500ms, search: holder, group: busy, via: d1, takes: 2s, expect: 200}
  - {at: 1050ms, put_group: other, via: d1, expect: 200}
