about: Every page of a scroll needs a permit, and a throttled page can be retried.
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: scroll, group: g, scroll: 1m, size: 3, expect: 200}
  - {at: 2s, search: other, group: g, takes: 3s, expect: 200}
  - {at: 3s, search: page, group: g, page_of: scroll}
  - {after: other, search: again, group: g, page_of: scroll, expect: 200}      # the scroll survives the 429
expect:
  - page.status == 429
under:
  reviewed:
    - fails: page.status == 429
  submitted:
    - fails: page.status == 429
