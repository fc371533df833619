about: As regression/a-rollback-refuses-one-too-many, but only some seeds let both searches in before either rolls back.
switches: {acquire: rollback}
cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1}}
steps:
  - {at: 0s, delay: wlm.acquire_look, node: all, by: 0s..2ms}
  - {at: 0s, delay: wlm.acquire_rollback, node: all, by: 0s..2ms}
  - {at: 1s, search: one, group: g}
  - {at: 1s, search: two, group: g}
expect:
  - one.status == 200 or two.status == 200
