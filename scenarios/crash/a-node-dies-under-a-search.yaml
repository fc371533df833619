about: A search gets 500 if its only data node dies under it, and a search that starts after the node's removal gets 503.
cluster: {managers: 1, data: 1}
steps:
  - {at: 1s, search: running, takes: 5s, expect: 500}   # a client that retries only 503 gives up here
  - {at: 2s, crash: d1}
  - {at: 6s, search: later, expect: 503}
