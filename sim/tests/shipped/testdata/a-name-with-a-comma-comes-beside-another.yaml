about: The users of principal/a-comma-does-not-merge-users search at random times, so only some seeds have searches of both.
cluster: {managers: 1, data: 1, latency: 1ms..2ms}
groups: {g: {node_limit: 1, by: username}}
load:
  plain: {user: a, group: g, via: d1, rate: 10/s, from: 1s, for: 100ms}
  comma: {user: "a,b", group: g, via: d1, rate: 10/s, from: 1s, for: 100ms}
steps:
  - {at: 0s, delay: wlm.acquire_begin, node: all, by: 0s..2ms}
expect:
  - load.plain.sent == 0 or load.plain.failed == 0
  - load.comma.sent == 0 or load.comma.failed == 0
