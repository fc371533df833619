about: An item of a multi-search that waited for its turn inherits the group of the item before it, so it escapes its own rule.
# The items of a step are alike, so here the rule changes between them. With multi_search_tag: own, the second gets 429.
groups:
  roomy: {node_limit: 5}
  full: {node_limit: 1}
rules: {before: {group: roomy, indices: [logs]}}
steps:
  - {at: 1s, search: holder, group: full, via: m1, takes: 30s, expect: 200}
  - {at: 2s, search: batch, searches: 2, max_concurrent: 1, index: logs, via: m1, takes: 12s, expect: 200}
  - {at: 3s, delete_rule: before, expect: 200}
  - {at: 4s, put_rule: after, group: full, indices: [logs], expect: 200}
  - {at: 12s, search: single, index: logs, via: m1, expect: 429}
expect:
  - all(batch.items, .status == 200)
under:
  reviewed:
    - batch.items[1].status == 429
  submitted:
    - batch.items[1].status == 429
breaks:
  3.10: [admission_matches]
