about: Each search in a multi-search needs its own permit, so a 200 response can contain throttled items.
groups: {two: {node_limit: 2}}
steps:
  - {at: 1s, search: wide, searches: 5, group: two, takes: 1s, expect: 200}
  - {at: 5s, search: narrow, searches: 5, max_concurrent: 2, group: two, takes: 1s, expect: 200}
expect:
  - count(wide.items, .status == 200) == 2             # each item has its own status
  - count(wide.items, .status == 429) == 3
  - wide.items[0].status == 200 && wide.items[1].status == 200   # they are admitted in order
  - all(narrow.items, .status == 200)                  # 2 concurrent searches fit the limit
