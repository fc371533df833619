about: An update that got a 200 is in force afterwards, whichever node crashes at whatever moment of it.
cluster: {data: 2, coordinators: 1}
groups: {reports: {node_limit: 2}}
steps:
  - {at: 1s, put_group: reports, node_limit: 1, id: put, allow_no_effect: true}
  - {at: 980ms..1060ms, crash: leader or d1, for: 1s..3s, id: boom}
  - {after: boom, at: 10s, search: first, group: reports, takes: 2s, expect: 200}
  - {after: boom, at: 11s, search: second, group: reports}
expect:
  # The converse is false: a leader that dies midway can leave an update in force without a 200.
  - put != 200 or second == 429
