about: A search waits only 200 ms for a shared bucket's owner, so a slow network causes a 429 on an idle cluster.
# The late grant is released when it arrives, so the permit is available again
# as soon as the network recovers.
groups:
  g: {shared_limit: 1}
steps:
  - {at: 5s, link: [[m1], rest], latency: 110ms, for: 10s}
  - at: 6s
    search: slow
    group: g
    via: m1
    expect: [429, took >= 200ms, error.reason contains "could not check its shared limit of 1"]
  - {at: 17s, search: fast, group: g, via: m1, expect: [200, permit]}
