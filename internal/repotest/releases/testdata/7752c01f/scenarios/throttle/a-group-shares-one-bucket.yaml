about: By default, all users of a workload group share one bucket.
groups: {reports: {node_limit: 2}}
steps:
  - {at: 1s, search: alice, user: alice, group: reports, takes: 3s, expect: 200}
  - {at: 1s, search: nobody, group: reports, takes: 3s, expect: 200}   # anonymous searches count too
  - {at: 2s, search: bob, user: bob, group: reports, expect: 429}
  - {after: alice, search: later, user: bob, group: reports, expect: 200}
