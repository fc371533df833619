about: A nested search, such as a terms lookup, needs no permit of its own.
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: outer, group: g, lookups: [logs]}
expect:
  - outer.status == 200
under:
  reviewed:
    - fails: outer.status == 200
  submitted:
    - fails: outer.status == 200
