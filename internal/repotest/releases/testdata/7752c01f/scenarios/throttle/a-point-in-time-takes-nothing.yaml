about: An open point in time (PIT) holds no permit, but each search that uses it needs one.
groups: {one: {node_limit: 1}}
steps:
  - {at: 1s, open_pit: point, keep_alive: 1h, expect: successful}
  - {at: 2s, search: first, group: one, pit: point, takes: 3s, expect: 200}
  - {at: 3s, search: second, group: one, pit: point, expect: 429}      # "first" holds the only permit
  - {after: first, search: third, group: one, pit: point, expect: 200}
