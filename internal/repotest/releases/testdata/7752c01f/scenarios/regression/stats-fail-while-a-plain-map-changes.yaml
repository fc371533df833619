about: With counters=plain, a stats request can fail on a node that is registering a new group.
switches: {counters: plain}   # a map that cannot be read during a write
explore:
  node: m1
  actors:
    update: [{put_group: late}]
    reader: [{get_stats: late, id: seen}]
  observe: {error: seen.error.type}
expect:
  - fails: error != "illegal_state_exception"
  - sometimes: error == ""
