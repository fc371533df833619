about: A cluster manager that loses its disk rejoins as a new voter and recovers the current limits.
cluster: {data: 2, indices: {logs: {replicas: 1}}}
groups:
  g: {node_limit: 3}
steps:
  - {at: 1s, lead: m1}
  - {at: 5s, put_group: g, node_limit: 1, expect: 200}
  - {at: 6s, crash: m2, disk: lost, for: 3s}
  - {at: 31s, search: first, group: g, via: m2, takes: 3s, expect: 200}
  - {at: 32s, search: second, group: g, via: m2, expect: 429}
  # m2 is a voter again, so m2 and m3 form a quorum without m1.
  - {at: 40s, crash: m1, for: 20s}
  - {at: 50s, put_group: g, node_limit: 2, via: m3, expect: [200, took < 5s]}
  - {at: 55s, get_groups: read, via: m2, expect: [200, g in groups]}
  # A data node also recovers from a lost disk. Without the replica on d2, OpenSearch would lose its shard for good.
  - {at: 70s, crash: d1, disk: lost, for: 1s}
  - {at: 90s, search: last, expect: [200, shards.failed == 0]}
