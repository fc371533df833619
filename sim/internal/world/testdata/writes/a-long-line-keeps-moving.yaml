about: The timeouts of a line of writes do not add up, and a step still follows the last.
cluster: {managers: 1, data: 2}
groups: {web: {}}
rules: {r: {group: web, users: [ann]}}
steps:
  - {at: 1s, link: [d2, rest], loss: 1}
  - {at: 15s, put_rule: r, group: web, users: [bo], via: d2, every: 2s, times: 4, allow_no_effect: true}
  - {at: 16s, put_rule: r, group: web, users: [cy], via: d2, every: 2s, times: 4, allow_no_effect: true}
  - {at: 25s, put_rule: r, group: web, users: [di], id: last, expect: [200, took < 1m]}
  - {after: last, get_groups: seen, expect: 200}
