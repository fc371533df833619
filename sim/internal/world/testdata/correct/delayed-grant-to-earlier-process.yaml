about: A coordinator restarts while the owner delays its grants.
seed: 1
cluster: {managers: 1, data: 1, coordinators: 1, failure_detection: fast}
groups: {g: {shared_limit: 1, by: username}}
load: {w: {group: g, users: 20, via: [c1, d1], rate: 20/s, takes: 100ms, for: 12s}}
steps: [{at: 0s, delay: wlm.shared_grant, node: d1, by: 3s, for: 10s}, {at: 1s..3s, crash: c1, for: 100ms}]
