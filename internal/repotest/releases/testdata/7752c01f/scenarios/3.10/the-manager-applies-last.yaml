about: The cluster manager applies an update last, so one stalled node makes it enforce the old limit for 30 seconds.
groups: {g: {node_limit: 2}}
load:
  manager: {group: g, via: m1, burst: 2, from: 10s, takes: 1s}
  other: {group: g, via: m2, burst: 2, from: 10s, takes: 1s}
steps:
  - {at: 500ms, lead: m1}
  - {at: 5s, delay: applier.notify, node: d1, for: 40s}        # d1 stalls
  - {at: 5s, put_group: g, node_limit: 1, expect: [200, took >= 30s]}
  - {at: 40s, expect: state.m1.version == state.m2.version}
expect:
  - load.manager.served == 2
  - load.other.served == 1
under:                                                         # here the leader applies updates first
  reviewed:
    - load.manager.served == 1
  submitted:
    - load.manager.served == 1
