about: A former leader that catches up by a snapshot never passes on the writes that it could not commit.
cluster: {managers: 3, data: 1, segment_bytes: 2048, batch_entries: 1}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, lead: m2}
  - {at: 3s, link: [m2, rest], loss: 1, for: 4s}
  - {at: 3010ms, put_group: ghost, node_limit: 1, via: m2, expect: status != 200}
  - {at: 3300ms, crash: m2, for: 14s}
  - {at: 10s, put_group: g, node_limit: 2, via: m1, every: 50ms, times: 60}   # the others compact their logs
  - {at: 25s, lead: m2}
  - {at: 26s, crash: d1, disk: lost, for: 1s}                                 # d1 starts again from m2's log
  - {at: 34s, create_index: fresh}                                            # the older shards were on the lost disk
  - {at: 35s, search: afterwards, index: fresh, group: g, via: d1, expect: 200}
