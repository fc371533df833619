about: The fuzzer's cluster 352, shrunk. A release is sent twice during overlapping partitions.
seed: 352
profile: "3.10"
users:
  "bob": ["Bob"]
  "Bob": ["Bob", "bob", analyst]
  "\uff42\uff4f\uff42": ["\uff42\uff4f\uff42", "Bob", analyst]
generated: true
cluster:
  managers: 3
  data: 2
  coordinators: 1
  workers: 500
  indices: {logs: {shards: 4, replicas: 1}, audit: {}, gone: {}, other: {}, zones: {}}
  aliases: {latest: [logs, zones]}
groups:
  a: {shared_limit: 1, by: username}
  b: {}
  watched: {node_limit: 10}
  w0: {}
  w1: {}
  w2: {}
  hasty: {shared_limit: 1, by: username, settings: {search.cancel_after_time_interval: 34020ms}}
steps:
  - {at: 3.154s, search: s1, user: u7, group: a, via: c1, index: logs, allow_partial: false}
  - {at: 1s, search: s5, user: u0, group: a, via: c1, index: logs}
  - {at: 9.603s, search: s6, user: u7, group: a, via: c1, index: logs, lookups: [other], takes: 15.859s}
  - {at: 8.64s, search: s7, user: u7, group: a, via: c1, index: logs, timeout: 2s, takes: 1m19.717s}
  - {at: 21.041s, link: [c1, d2], loss: 1, for: 53.648s}
  - {at: 21.369s, search: s9, user: u0, group: a, via: c1, index: logs, takes: 50ms, searches: 1}
  - {at: 1.746s, search: s39, user: u3, group: a, via: c1, index: logs, takes: 1m19.478s}
  - {at: 43.283s, search: s40, user: u3, group: a, via: d1, index: "*"}
  - {at: 42.794s, search: s44, user: u1, group: a, via: c1, index: "*"}
  - {at: 8.936s, search: s45, user: u5, group: a, via: m2, index: logs, allow_partial: false, timeout: 50ms}
  - {at: 4.528s, search: s103, user: u3, group: a, via: m2, index: logs, takes: 50ms, searches: 1}
  - {at: 4.528s, search: s105, user: u5, group: a, via: m3, index: logs, takes: 50ms, searches: 1}
  - {at: 4.528s, search: s106, user: u6, group: a, via: d2, index: logs, takes: 50ms, searches: 1}
  - {at: 1s, search: s116, user: u0, group: a, via: c1, index: logs, lookups: [other]}
  - {at: 1s, search: s118, user: u0, group: hasty, via: c1, index: "*", takes: 1m10.033s}
  - {at: 19.101s, search: s119, user: u1, group: a, via: c1, index: logs, allow_partial: false}
  - {at: 1s, search: s155, user: u4, group: a, via: m1, index: logs, allow_partial: true}
  - {at: 1s, search: s156, user: u0, group: hasty, via: d1, index: "*"}
  - {at: 5.056202s, search: s157, user: u6, group: a, via: m3, index: logs, allow_partial: false, size: 1, takes: 26.242798s}
  - {at: 5.056126s, search: s158, user: u2, group: a, via: m1, index: "*", takes: 27.792874s}
  - {at: 1s, search: s159, user: u5, group: a, via: m3, index: logs, size: 1}
  - {at: 5.059s, link: [[m3, d1], [m1, c1, m2, d2]], loss: 1, for: 19.22s}
  - {at: 5.262s, search: s161, user: u0, group: a, via: d2, index: logs, takes: 50ms, searches: 1}
  - {at: 5.262s, search: s162, user: u1, group: a, via: m3, index: logs, takes: 50ms, searches: 1}
  - {at: 5.262s, search: s165, user: u4, group: a, via: m1, index: logs, takes: 50ms, searches: 1}
  - {at: 5.262s, search: s166, user: u5, group: a, via: c1, index: logs, takes: 50ms, searches: 1}
