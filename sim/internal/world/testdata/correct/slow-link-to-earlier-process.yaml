about: A coordinator restarts while grants for its earlier process are on a slow link.
seed: 1
cluster: {managers: 1, data: 1, coordinators: 1, failure_detection: opensearch}
groups: {g: {shared_limit: 1, by: username}}
load: {w: {group: g, users: 20, via: [c1, d1], rate: 20/s, takes: 100ms, for: 12s}}
steps: [{at: 0s, link: [d1, c1], latency: 2s, one_way: true, for: 10s}, {at: 1s..3s, crash: c1, for: 100ms}]
