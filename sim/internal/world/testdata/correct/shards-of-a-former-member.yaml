about: The shards of a node that has left stay lost for every kind of search.
cluster: {managers: 1, data: 2, indices: {logs: {shards: 2}}}
steps:
  - {at: 0s, search: scrolled, scroll: 10m, size: 1}
  - {at: 0s, open_pit: point, index: logs, keep_alive: 10m}
  - {at: 1s, leave: d2}
  - {at: 130s, search: partial, expect: shards.failed == 1}
  - {at: 130s, search: whole, allow_partial: false}
  - {at: 130s, search: several, searches: 2}
  - {at: 130s, search: nested, lookups: [logs]}
  - {at: 130s, search: page, page_of: scrolled}
  - {at: 130s, search: earlier, pit: point}
