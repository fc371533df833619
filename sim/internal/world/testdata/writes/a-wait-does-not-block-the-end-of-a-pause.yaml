about: A write stops waiting for one on a paused node, so the step that ends the pause can follow it.
cluster: {managers: 1, data: 2, failure_detection: opensearch}
groups: {g: {node_limit: 5}, o: {}}
rules: {r: {group: g, users: [ann]}}
steps:
  - {at: 1s, pause: d2, id: p}
  - {at: 2s, put_rule: r, group: g, users: [bo], via: d2}
  - {at: 3s, put_rule: r, group: g, users: [cy], via: m1, id: two, expect: 200}
  - {after: two, end: p}
