about: A data node that dies while the cluster manager is down loses its shared buckets.
cluster: {managers: 1, data: 2, coordinators: 1, indices: {logs: {replicas: 1}}}
groups: {reports: {shared_limit: 1}}
steps:
  - {at: 1s, crash: m1, for: 20s}
  - {at: 2s, crash: owner of reports}
  - {at: 1m, search: late, group: reports, via: c1, expect: 200}
