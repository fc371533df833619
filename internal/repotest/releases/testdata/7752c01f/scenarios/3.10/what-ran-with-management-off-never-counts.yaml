about: Searches that start while WLM is disabled hold no permits, so concurrency can exceed the limit after it is enabled.
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, put_settings: {wlm.workload_group.mode: disabled}, expect: 200}
  - {at: 2s, search: off, group: g, takes: 9s, expect: 200}
  - {at: 3s, put_settings: {wlm.workload_group.mode: enabled}, expect: 200}
  - {at: 4s, search: first, group: g, takes: 3s, expect: 200}
  - {at: 5s, search: second, group: g, expect: 429}
