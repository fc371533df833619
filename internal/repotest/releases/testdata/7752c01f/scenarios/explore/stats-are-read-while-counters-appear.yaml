about: A stats request succeeds even while a new group's counters are being registered.
explore:
  node: m1
  actors:
    update: [{put_group: late}]
    search: [{search: one, group: late}]
    reader: [{get_stats: late, id: seen}]
  observe:   # the search and its shard each count as a completion
    seen: seen.total_completions
    after: stats.late.total_completions
    broken: seen.error.type == "illegal_state_exception"
expect:
  - not broken
  - seen <= after
  - sometimes: seen == 0 and after == 0   # both finished before the counters existed
  - sometimes: seen == 0 and after == 2
  - sometimes: seen == 1 and after == 2
  - sometimes: seen == 2
under:
  submitted:
    - fails: not broken
    - seen <= after
    - sometimes: seen == 2
