about: An update is sent again if its leader dies, and can overwrite a later one.
cluster: {data: 2}
groups:
  g: {node_limit: 9}
steps:
  - {at: 1s, lead: m1, allow_no_effect: true}
  - {at: 5s, delay: applier.received, node: d2, for: 3s}   # keeps the update waiting after its commit
  - {at: 5s, put_group: g, node_limit: 1, via: d1, expect: 200}
  - {at: 6s, link: [d1, [m2, m3]], latency: 3s, for: 4s}   # delays the second copy
  - {at: 6s, crash: m1, for: 20s}
  - {at: 6100ms, put_group: g, node_limit: 2, via: m2, expect: 200}
  # Both updates got 200, and the later one set the limit to 2. Yet the limit is 1.
  - {at: 21s, search: first, group: g, via: m2, takes: 2s, expect: 200}
  - {at: 22s, search: second, group: g, via: m2, expect: 429}
