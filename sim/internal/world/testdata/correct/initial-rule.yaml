about: The initial group and rule are in force at 0s, although the lag exceeds the publish timeout.
profile: "reviewed"
cluster: {delays: {applier.published: 3s}, settings: {cluster.publish.timeout: 1s}}
groups: {g: {node_limit: 1}}
rules: {r: {group: g, indices: [logs]}}
load:
  header: {group: g, burst: 3, via: d1, from: 0s, takes: 1s}
  rule: {index: logs, burst: 3, via: d2, from: 0s, takes: 1s}
expect: [load.header.served == 1, load.rule.served == 1]
