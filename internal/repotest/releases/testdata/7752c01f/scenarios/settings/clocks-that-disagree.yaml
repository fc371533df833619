about: Clock skew between nodes affects neither the order of updates nor search timeouts.
steps:
  - {at: 0s, clock: m1, by: 8h}
  - {at: 0s, clock: m2, by: -8h}
  - {at: 1s, put_group: g, node_limit: 2, via: m1, expect: 200}
  - {at: 2s, put_group: g, node_limit: 1, via: m2, expect: 200}   # a later update with an earlier timestamp
  - {at: 3s, search: first, group: g, takes: 3s, expect: 200}
  - {at: 4s, search: second, group: g, expect: 429}
  - {at: 4s, search: late, timeout: 1s, takes: 5s, expect: took < 2s}  # still times out after 1s
