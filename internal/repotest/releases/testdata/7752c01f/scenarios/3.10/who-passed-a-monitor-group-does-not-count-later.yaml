about: Searches admitted over the limit in monitor mode hold no permits, so they do not count once the group is enforced.
groups: {g: {node_limit: 1, resiliency_mode: monitor}}
steps:
  - {at: 1s, search: first, group: g, takes: 4s, expect: 200}
  - {at: 2s, search: beyond, group: g, takes: 20s}
  - {at: 3s, put_group: g, resiliency_mode: enforced, expect: 200}
  - {at: 4s, search: full, group: g, expect: 429}
  - {after: first, search: next, group: g, expect: 200}
expect:
  - beyond.status == 200
under:
  reviewed:
    - fails: beyond.status == 200
  submitted:
    - fails: beyond.status == 200
