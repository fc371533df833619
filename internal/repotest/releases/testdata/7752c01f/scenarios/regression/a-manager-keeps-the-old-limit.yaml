about: With publication=manager_last, one slow node keeps the cluster manager on the old limit after other nodes have the new one.
switches: {publication: manager_last}   # the cluster manager waits for all other nodes
groups:
  g: {node_limit: 2}
steps:
  - {at: 1s, lead: m1}
  - {at: 5s, delay: applier.notify, node: m3, for: 10s}
  - {at: 5s, put_group: g, node_limit: 1, expect: 200}
  - {at: 10s, search: manager1, group: g, via: m1, takes: 2s, expect: 200}
  - {at: 10s, search: other1, group: g, via: m2, takes: 2s, expect: 200}
  - {at: 11s, search: manager2, group: g, via: m1, expect: 200}   # should be 429
  - {at: 11s, search: other2, group: g, via: m2, expect: 429}
