about: A scroll is closed when a full search queue rejects one of its pages, so a retry gets a 404, as in OpenSearch.
cluster: {data: 1, workers: 1, queue: 1, indices: {logs: {shards: 1}}}
steps:
  - {at: 1s, search: first, scroll: 5m, via: m1, expect: 200}
  - {at: 2s, search: running, takes: 3s, via: m1}
  - {at: 2100ms, search: waiting, takes: 3s, via: m1}
  - {at: 3s, search: rejected, page_of: first, via: m1, expect: 429}
  - {at: 20s, search: again, page_of: first, via: m1, expect: 404}
