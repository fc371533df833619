about: Once a group has a shared_limit, new searches get 429 instead of waiting, and OpenSearch does not warn of that.
profile: "3.11"
groups: {g: {node_limit: 1, queue: 5}}
steps:
  - {at: 1s, search: holder, group: g, takes: 10s, expect: 200}
  - {at: 2s, search: waiter, group: g, expect: [200, waited > 8s]}     # it keeps its place
  - {at: 3s, put_group: g, shared_limit: 1}
  - {at: 4s, search: overflow, group: g, takes: 10s, expect: [200, waited == 0s]}
  - {at: 5s, search: throttled, group: g, expect: 429}
expect:
  - stats.g.queue.rejections == 0
