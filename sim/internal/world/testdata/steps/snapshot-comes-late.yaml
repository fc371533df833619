about: a snapshot comes late to a manager that has a newer one
cluster: {snapshot_threshold: 20}
groups: {a: {}, b: {}, c: {}}
rules: {analysts: {group: a, roles: [analyst]}}
steps:
  - {at: 3s, crash: d1, for: 8s, disk: lost}
  - {at: 7s, put_group: b, resource_limits: {memory: 0.2}}
  - {at: 32s, delete_group: a, via: d1}
  - {at: 44s, crash: m3, for: 7s, disk: lost}
  - {at: 47s, lead: any}
  - {at: 48s, crash: all, for: 1s}
  - {at: 60s, put_group: b, resource_limits: {memory: 0.3}, expect: 200}
expect:
  - state.m3.version == state.m1.version
