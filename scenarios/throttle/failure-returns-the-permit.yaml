about: A search releases its permit after a missing index, a timeout, a client disconnect or a data node crash.
cluster:
  indices: {logs: {shards: 2}, old: {}}                                # "logs" is on d1 and d2
groups: {one: {node_limit: 1}}   # one leaked permit would throttle every later search
steps:
  - {at: 500ms, delete_index: old}
  - {at: 1s, search: missing, group: one, index: old, expect: 404}

  - {at: 2s, search: slow, group: one, takes: 30s, timeout: 1s, allow_partial: false, expect: 500}

  - {at: 4s, search: left, group: one, takes: 30s}
  - {at: 5s, end: left}                                                # the client disconnects

  - {at: 6s, search: partial, group: one, takes: 3s, expect: [200, shards.failed == 1]}
  - {at: 7s, crash: d2, for: 5s}

  - {at: 30s, search: failed, group: one, takes: 3s, expect: 500}
  - {at: 31s, crash: d1, for: 5s}
  - {at: 31s, crash: d2, for: 5s}

  - {at: 60s, search: last, group: one, expect: [200, permit]}
