about: A restart releases a coordinator's shared permits, even after the cluster's last shared limit was removed.
cluster: {managers: 1, data: 1}
groups:
  reports: {node_limit: 1, shared_limit: 1}
steps:
  - {at: 1s, search: local, group: reports, via: m1, takes: 20s}
  - {at: 2s, search: lost, group: reports, via: m1, takes: 20s}
  - {at: 3s, put_group: reports, shared_limit: none, expect: 200}
  - {at: 4s, expect: permits.d1.reports.shared == 1}
  - {at: 5s, crash: m1, for: 100ms}
  - {at: 15s, expect: permits.d1.reports.shared == 0}
