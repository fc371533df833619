about: A scroll or point in time expires if it is not used within its keep-alive.
steps:
  - {at: 1s, search: first, scroll: 30s, size: 1, expect: 200}
  - {at: 2s, open_pit: point, keep_alive: 30s, expect: successful}
  - {at: 25s, search: second, page_of: first, expect: 200}
  - {at: 26s, search: used, pit: point, expect: 200}
  - {at: 50s, search: third, page_of: first, expect: 200}   # each use renews the keep-alive
  - {at: 51s, search: again, pit: point, expect: 200}
  # wlmsim frees both after 30s. OpenSearch looks for expired contexts once a minute.
  - {at: 145s, search: forgotten, page_of: first, expect: 404}
  - {at: 146s, search: late, pit: point, expect: 404}
