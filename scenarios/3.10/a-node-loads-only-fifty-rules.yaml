about: OpenSearch accepts 200 rules, but a node loads only 50, so the 51st rule here limits nobody.
cluster: {managers: 1, data: 1}
groups: {others: {}, g: {node_limit: 1}}
rules: {
  r1: {group: others, users: [user-1]}, r2: {group: others, users: [user-2]}, r3: {group: others, users: [user-3]},
  r4: {group: others, users: [user-4]}, r5: {group: others, users: [user-5]}, r6: {group: others, users: [user-6]},
  r7: {group: others, users: [user-7]}, r8: {group: others, users: [user-8]}, r9: {group: others, users: [user-9]},
  r10: {group: others, users: [user-10]}, r11: {group: others, users: [user-11]}, r12: {group: others, users: [user-12]},
  r13: {group: others, users: [user-13]}, r14: {group: others, users: [user-14]}, r15: {group: others, users: [user-15]},
  r16: {group: others, users: [user-16]}, r17: {group: others, users: [user-17]}, r18: {group: others, users: [user-18]},
  r19: {group: others, users: [user-19]}, r20: {group: others, users: [user-20]}, r21: {group: others, users: [user-21]},
  r22: {group: others, users: [user-22]}, r23: {group: others, users: [user-23]}, r24: {group: others, users: [user-24]},
  r25: {group: others, users: [user-25]}, r26: {group: others, users: [user-26]}, r27: {group: others, users: [user-27]},
  r28: {group: others, users: [user-28]}, r29: {group: others, users: [user-29]}, r30: {group: others, users: [user-30]},
  r31: {group: others, users: [user-31]}, r32: {group: others, users: [user-32]}, r33: {group: others, users: [user-33]},
  r34: {group: others, users: [user-34]}, r35: {group: others, users: [user-35]}, r36: {group: others, users: [user-36]},
  r37: {group: others, users: [user-37]}, r38: {group: others, users: [user-38]}, r39: {group: others, users: [user-39]},
  r40: {group: others, users: [user-40]}, r41: {group: others, users: [user-41]}, r42: {group: others, users: [user-42]},
  r43: {group: others, users: [user-43]}, r44: {group: others, users: [user-44]}, r45: {group: others, users: [user-45]},
  r46: {group: others, users: [user-46]}, r47: {group: others, users: [user-47]}, r48: {group: others, users: [user-48]},
  r49: {group: others, users: [user-49]}, r50: {group: others, users: [user-50]},
  for_alice: {group: g, users: [alice]}}
load:
  everybody: {users: 50, index: logs, burst: 50}
steps:
  - {at: 1s, search: holder, group: g, takes: 30s, expect: 200}
  - {at: 2s, search: left_out, user: alice, index: logs}
  - {at: 3s, delete_rule: r50, expect: 200}
  - {at: 15s, search: loaded, user: alice, index: logs, expect: 429}
expect:
  - fails: left_out.status == 429
under:
  reviewed: [left_out.status == 429]
  submitted: [left_out.status == 429]
