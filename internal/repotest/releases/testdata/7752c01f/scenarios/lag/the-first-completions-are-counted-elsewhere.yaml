about: Searches that complete before a new group's counters exist are permanently counted against the default group.
cluster: {managers: 1, data: 1}
steps:
  - {at: 1s, delay: applier.notify, node: d1, id: lag}        # d1 has the new group but not its counters
  - {at: 1s, put_group: new, id: create}
  - {at: 2s, get_groups: seen, via: d1, local: true, expect: new in groups}
  - {at: 2s, search: first, group: new, via: d1, expect: 200}
  - {at: 3s, search: second, group: new, via: d1, expect: 200}
  - {at: 4s, end: lag}
  - {after: create, search: third, group: new, via: d1, expect: 200}
expect:
  - stats.d1.new.total_completions == 2                       # one for the search, one for its shard
  - stats.d1.DEFAULT_WORKLOAD_GROUP.total_completions == 4
