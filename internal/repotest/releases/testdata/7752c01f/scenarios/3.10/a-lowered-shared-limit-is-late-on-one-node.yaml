about: A bucket's owner trusts the limit that the coordinator sends, so a lagging node keeps using the old shared_limit.
groups:
  g: {shared_limit: 2}
cluster: {settings: {cluster.publish.timeout: 2s}}
steps:
  - {at: 5s, delay: applier.received, node: d2, id: lag}
  - {at: 5s, put_group: g, shared_limit: 1, via: leader, expect: 200}
  - {at: 9s, search: one, group: g, via: d1, takes: 10s, expect: 200}
  - {at: 10s, search: two, group: g, via: d1, expect: 429}
  - {at: 10s, search: behind, group: g, via: d2, takes: 1s, expect: 200}
  - {at: 12s, end: lag}
  - {at: 14s, search: later, group: g, via: d2, expect: 429}
