about: With group_header=put_once, a search fails if a rule tags its nested search, even with the same group.
switches: {group_header: put_once}   # https://github.com/opensearch-project/OpenSearch/issues/22927
cluster: {indices: {logs: {}, terms: {}}}
groups:
  g: {}
rules:
  terms: {group: g, indices: [terms]}
steps:
  - {at: 1s, search: plain, group: g, index: logs, expect: 200}
  # Should return 200.
  - {at: 1s, search: outer, group: g, index: logs, lookups: [terms], expect: error.reason contains "already present"}
