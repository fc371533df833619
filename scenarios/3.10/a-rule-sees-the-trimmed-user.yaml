about: The security plugin trims a user's name before the rules see it, so the rule for "bob" also tags "bob ".
cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1}}
rules: {a: {group: g, users: [bob]}}
steps:
  - {at: 1s, search: holder, group: g, via: d1, takes: 5s, expect: 200}
  - {at: 2s, search: padded, user: "bob ", index: logs, via: d1}
  - {at: 3s, search: renamed, user: bob_, index: logs, via: d1, expect: 200}   # a name without a blank is safe
expect:
  - padded == 429
under:
  reviewed: [padded == 200]
  submitted: [padded == 200]
