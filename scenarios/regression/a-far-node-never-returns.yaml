about: A restarted data node returns, even if a round trip takes over a second.
cluster: {managers: 1, data: 2, latency: 520ms, indices: {logs: {replicas: 1}}}
groups: {reports: {shared_limit: 2}}
steps:
  - {at: 1s, crash: m1, for: 2s}
  - {at: 1s, crash: d2, for: 15s}
  - {at: 90s, search: late, via: d2, expect: 200}
