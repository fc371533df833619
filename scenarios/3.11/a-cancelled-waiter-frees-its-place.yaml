about: A waiting search leaves the queue when its client disconnects, or when its cancel_after_time_interval has passed.
profile: "3.11"
groups: {g: {node_limit: 1, queue: 1}}
steps:
  - {at: 1s, search: holder, group: g, takes: 20s, expect: 200}
  - {at: 2s, search: impatient, group: g}
  - {at: 3s, search: no_room, group: g, expect: 429}
  - {at: 4s, end: impatient}
  - {at: 5s, put_group: g, settings: {search.cancel_after_time_interval: 10s}}
  - {at: 6s, search: expired, group: g, expect: [500, error.reason contains "while waiting", waited >= 10s, waited < 10.5s]}
  - {at: 17s, search: served, group: g, expect: [200, waited > 3.9s]}
expect:
  - stats.g.queue.completions == 3
  - stats.g.total_cancellations == 0
