seed: 18
profile: "3.10"
users:
  "ren\u00e9": ["rene\u0301"]
  "rene\u0301": []
  "ren": ["ren"]
generated: true
cluster: {managers: 1, data: 2, workers: 5000, indices: {logs: {}, audit: {}, gone: {}, other: {}, zones: {}}, aliases: {latest: [logs, zones]}}
groups:
  a: {node_limit: 23, by: username, resiliency_mode: enforced}
  b: {}
  crowd: {node_limit: 1, by: username}
  g0: {node_limit: 1, by: username, resiliency_mode: soft}
  g1: {node_limit: 1, by: username, resiliency_mode: soft}
  g2: {node_limit: 1, by: group, resiliency_mode: monitor}
  g3: {node_limit: 2, by: username, resiliency_mode: enforced}
  g4: {node_limit: 1, by: role, resiliency_mode: enforced}
  g5: {node_limit: 1, by: role, resiliency_mode: monitor}
  g6: {node_limit: 2, by: username, resiliency_mode: soft}
  g7: {node_limit: 2, by: group, resiliency_mode: soft}
  g8: {node_limit: 1, by: username, resiliency_mode: enforced}
  g9: {node_limit: 2, by: group, resiliency_mode: enforced}
  g10: {node_limit: 3, by: group, resiliency_mode: enforced}
  g11: {node_limit: 1, by: group, resiliency_mode: enforced}
  g12: {node_limit: 1, by: role, resiliency_mode: enforced}
  g13: {node_limit: 3, by: role, resiliency_mode: enforced}
  g14: {node_limit: 1, by: role, resiliency_mode: soft}
  g15: {node_limit: 1, by: role, resiliency_mode: enforced}
  g16: {node_limit: 2, by: group, resiliency_mode: enforced}
  g17: {node_limit: 1, by: username, resiliency_mode: enforced}
  g18: {node_limit: 2, by: username, resiliency_mode: monitor}
  g19: {node_limit: 1, by: role, resiliency_mode: enforced}
steps:
  - {at: 1s, search: multi, user: "ren\u00e9", group: a, via: m1, searches: 39, takes: 100ms}
  - {at: 2.638s, put_group: g13, node_limit: 23, by: username, resiliency_mode: enforced}
  - {at: 3.738s, put_group: g2, node_limit: 23, by: username, resiliency_mode: enforced}
  - {at: 4.127s, search: s2, via: m1, user: "ren\u00e9", group: a, index: logs, size: 0, takes: 1ns}
  - {at: 4.147s, put_settings: {point_in_time.max_keep_alive: "-1"}, transient: false, id: s1, via: d2}
  - {after: s1, at: 0s, search: s3, via: m1, user: "ren\u00e9", group: a, index: logs, size: 0, takes: 1ns}
  - {at: 4.148s, get_stats: a, id: s4, via: m1}
  - {at: 4.316s, get_groups: s5, via: d1}
  - {at: 29s, expect: state.m1.rules_version == state.m1.version}
  - {at: 29.1s, search: probe_s6, via: m1, user: "ren\u00e9", index: logs, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 29.2s, search: probe_s7, via: m1, user: "ren\u00e9", index: other, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 29.3s, search: probe_s8, via: m1, user: "ren\u00e9", index: logs, group: a, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 29.4s, search: probe_s9, via: m1, user: "ren\u00e9", index: other, group: b, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 29.5s, search: probe_s10, via: m1, user: "rene\u0301", index: logs, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 29.6s, search: probe_s11, via: m1, user: "rene\u0301", index: other, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 29.7s, search: probe_s12, via: m1, user: "rene\u0301", index: logs, group: a, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 29.8s, search: probe_s13, via: m1, user: "rene\u0301", index: other, group: b, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 29.9s, search: probe_s14, via: m1, user: "ren", index: logs, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 30s, search: probe_s15, via: m1, user: "ren", index: other, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 30.1s, search: probe_s16, via: m1, user: "ren", index: logs, group: a, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 30.2s, search: probe_s17, via: m1, user: "ren", index: other, group: b, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 30.2s, expect: state.d1.rules_version == state.m1.version}
  - {at: 30.3s, search: probe_s18, via: d1, user: "ren\u00e9", index: logs, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 30.4s, search: probe_s19, via: d1, user: "ren\u00e9", index: other, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 30.5s, search: probe_s20, via: d1, user: "ren\u00e9", index: logs, group: a, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 30.6s, search: probe_s21, via: d1, user: "ren\u00e9", index: other, group: b, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 30.7s, search: probe_s22, via: d1, user: "rene\u0301", index: logs, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 30.8s, search: probe_s23, via: d1, user: "rene\u0301", index: other, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 30.9s, search: probe_s24, via: d1, user: "rene\u0301", index: logs, group: a, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 31s, search: probe_s25, via: d1, user: "rene\u0301", index: other, group: b, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 31.1s, search: probe_s26, via: d1, user: "ren", index: logs, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 31.2s, search: probe_s27, via: d1, user: "ren", index: other, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 31.3s, search: probe_s28, via: d1, user: "ren", index: logs, group: a, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 31.4s, search: probe_s29, via: d1, user: "ren", index: other, group: b, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 31.4s, expect: state.d2.rules_version == state.m1.version}
  - {at: 31.5s, search: probe_s30, via: d2, user: "ren\u00e9", index: logs, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 31.6s, search: probe_s31, via: d2, user: "ren\u00e9", index: other, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 31.7s, search: probe_s32, via: d2, user: "ren\u00e9", index: logs, group: a, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 31.8s, search: probe_s33, via: d2, user: "ren\u00e9", index: other, group: b, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 31.9s, search: probe_s34, via: d2, user: "rene\u0301", index: logs, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 32s, search: probe_s35, via: d2, user: "rene\u0301", index: other, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 32.1s, search: probe_s36, via: d2, user: "rene\u0301", index: logs, group: a, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 32.2s, search: probe_s37, via: d2, user: "rene\u0301", index: other, group: b, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 32.3s, search: probe_s38, via: d2, user: "ren", index: logs, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 32.4s, search: probe_s39, via: d2, user: "ren", index: other, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 32.5s, search: probe_s40, via: d2, user: "ren", index: logs, group: a, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 32.6s, search: probe_s41, via: d2, user: "ren", index: other, group: b, size: 0, takes: 1ns, expect: 'status == 200 && shards.failed == 0'}
  - {at: 33.6s, put_settings: {search.max_keep_alive: 1h}, via: m1, expect: 200}
  - {at: 33.6s, put_settings: {search.max_keep_alive: 1h}, via: d1, expect: 200}
  - {at: 33.6s, put_settings: {search.max_keep_alive: 1h}, via: d2, expect: 200}
load:
  full: {via: d1, index: logs, size: 0, burst: 26, every: 2s, for: 5s, takes: {mean: 1s}, user: "ren\u00e9", group: a}
  crowd: {via: d1, index: logs, size: 0, users: 400, group: crowd, rate: 160/s, for: 5s, takes: 4s}
  g0: {via: d1, index: logs, size: 0, from: 266ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g0}
  g1: {via: d1, index: logs, size: 0, from: 327ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g1}
  g2: {via: d1, index: logs, size: 0, from: 484ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g2}
  g3: {via: d1, index: logs, size: 0, from: 938ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g3}
  g4: {via: d1, index: logs, size: 0, from: 694ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g4}
  g5: {via: d1, index: logs, size: 0, from: 711ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g5}
  g6: {via: d1, index: logs, size: 0, from: 158ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g6}
  g7: {via: d1, index: logs, size: 0, from: 295ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g7}
  g8: {via: d1, index: logs, size: 0, from: 526ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g8}
  g9: {via: d1, index: logs, size: 0, from: 169ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g9}
  g10: {via: d1, index: logs, size: 0, from: 112ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g10}
  g11: {via: d1, index: logs, size: 0, from: 606ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g11}
  g12: {via: d1, index: logs, size: 0, from: 101ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g12}
  g13: {via: d1, index: logs, size: 0, from: 451ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g13}
  g14: {via: d1, index: logs, size: 0, from: 385ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g14}
  g15: {via: d1, index: logs, size: 0, from: 474ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g15}
  g16: {via: d1, index: logs, size: 0, from: 365ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g16}
  g17: {via: d1, index: logs, size: 0, from: 806ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g17}
  g18: {via: d1, index: logs, size: 0, from: 59ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g18}
  g19: {via: d1, index: logs, size: 0, from: 42ms, burst: 2, every: 1s, for: 3s, takes: 2500ms, user: "ren\u00e9", group: g19}
