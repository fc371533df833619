about: Setting WLM to monitor_only or disabled stops throttling immediately, and running searches keep their permits.
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: before, group: g, takes: 9s, expect: 200}
  - {at: 2s, put_settings: {wlm.workload_group.mode: monitor_only}, expect: 200}
  - {at: 3s, search: monitored, group: g, expect: 200}
  - {at: 3s, put_group: g, node_limit: 5, expect: [500, error.reason contains "mode is disabled or monitor_only"]}
  - {at: 4s, put_settings: {wlm.workload_group.mode: disabled}, expect: 200}
  - {at: 5s, search: off, group: g, expect: 200}
  - {at: 6s, put_settings: {wlm.workload_group.mode: enabled}, expect: 200}
  - {at: 7s, search: on, group: g, expect: 429}                # "before" still holds its permit
