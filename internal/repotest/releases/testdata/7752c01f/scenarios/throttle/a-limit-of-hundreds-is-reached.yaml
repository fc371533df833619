about: Large limits are exact too, so a limit of 400 admits 400 of 500 concurrent searches.
groups: {wide: {node_limit: 400}}
load:
  burst: {group: wide, via: m1, burst: 500, takes: 2s}
expect:
  - load.burst.served == 400
  - load.burst.throttled == 100
