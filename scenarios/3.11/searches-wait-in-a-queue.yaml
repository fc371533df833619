about: In OpenSearch 3.11, a search over the limit waits in a request queue, and gets 429 only if that queue is full.
profile: "3.11"
groups: {reports: {node_limit: 1, queue: 2}}
steps:
  - {at: 1s, search: first, group: reports, takes: 5s, expect: [200, waited == 0s]}
  - {at: 2s, search: second, group: reports, takes: 5s, expect: [200, waited > 3.9s, waited < 4.1s]}
  - {at: 3s, search: third, group: reports, takes: 5s, expect: [200, waited > 7.9s, waited < 8.1s]}
  - {at: 4s, search: fourth, group: reports, expect: [429, error.reason contains "queue is full"]}
expect:
  - stats.reports.queue.completions == 2
  - stats.reports.queue.rejections == 1
  - stats.reports.total_throttled == 1                 # a search that only waits is not counted here
