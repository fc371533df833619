about: Throttled searches hold no permits, so a retry storm does not starve the searches that are admitted.
groups: {g: {node_limit: 2}}
load:
  # The searches are long, so that the CPU time that the storm costs a real node hardly matters.
  storm: {group: g, via: m1, clients: 20, for: 10s, takes: 500ms, retry: {attempts: 1000000}}
steps:
  - {at: 30s, search: afterwards, group: g, expect: [200, took < 200ms]}
expect:
  - load.storm.served > 45   # the limit allows 40 in 10s, and then 18 clients still wait for their turn
  - load.storm.served < 70
  - load.storm.attempts > 2000
