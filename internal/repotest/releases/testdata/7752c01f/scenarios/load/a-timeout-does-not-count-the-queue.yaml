about: As in OpenSearch, time spent in the search queue does not count toward a search's timeout.
cluster: {managers: 1, data: 1, workers: 1, latency: 0s}
steps:
  - {at: 1s, search: long, takes: 2s, expect: 200}
  - {at: 2s, search: queued, takes: 10ms, timeout: 200ms, expect: [200, not timed_out, took > 900ms]}
  - {at: 4s, search: slow, takes: 2s, timeout: 200ms, expect: [200, timed_out, took < 900ms]}
  - {at: 5s, search: strict, takes: 2s, timeout: 200ms, allow_partial: false, expect: 500}
