cluster: {managers: 1, data: 3, indices: {logs: {shards: 3, takes: {mean: 40ms}}, audit: {takes: 30ms}}}
users: {alice: [analyst], bob: [analyst, ops], carol: [ops]}
groups: {people: {node_limit: 2, by: role}}
rules: {staff: {group: people, roles: [analyst, ops]}}
load:
  alice: {user: alice, index: logs, rate: 40/s, for: 10s, via: random}
  bob: {user: bob, index: logs, rate: 25/s, for: 10s, via: random}
  carol: {user: carol, index: 'logs,audit', rate: 60/s, for: 10s, via: random}
