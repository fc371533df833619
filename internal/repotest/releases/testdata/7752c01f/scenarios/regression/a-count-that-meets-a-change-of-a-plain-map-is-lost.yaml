about: With counters=plain, a search throttled while another group is being created can be missing from the stats.
switches: {counters: plain}   # a map that cannot be read during a write
groups:
  g: {node_limit: 1}
explore:
  node: m1
  actors:
    update: [{put_group: other}]
    first: [{search: first, group: g, hold: true}]
    second: [{search: second, group: g}]
  observe: {second: second.status, counted: stats.g.total_throttled, uncounted: outcomes.m1.uncounted}
expect:
  - fails: uncounted == 0
  - counted + uncounted <= 1
  - sometimes: second == 429 and uncounted == 1   # still throttled
  - sometimes: second == 429 and counted == 1
under:
  submitted:   # here the search is admitted instead
    - uncounted == 0
    - counted <= 2
    - sometimes: second == 429 and counted == 1
