about: A later page of a scroll cannot wait in the queue, so it gets 429 for as long as the backlog lasts.
profile: "3.11"
groups: {g: {node_limit: 1, queue: 5}}
steps:
  - {at: 1s, search: export, group: g, scroll: 1m, expect: 200}
  - {at: 2s, search: holder, group: g, takes: 5s, expect: 200}
  - {at: 3s, search: waiter, group: g, takes: 5s, expect: [200, waited > 3.9s]}
  - {at: 4s, search: page, page_of: export, group: g, expect: 429}
  - {at: 8s, search: retry, page_of: export, group: g, expect: 429}     # the waiter has taken the permit
  - {at: 13s, search: later, page_of: export, group: g, expect: 200}
