about: A dead owner is removed although updates keep every applier busy. Their lag excuses no 429 long after the crash.
cluster: {managers: 1, data: 2, delays: {applier.published: 1s}}
groups: {g: {shared_limit: 2, by: username}, h: {node_limit: 1}}
steps: [{at: 2s, crash: d2}, {at: 1s, put_group: h, node_limit: 2, every: 1s, times: 70, via: m1}]
load: {w: {group: g, users: 8, rate: 2/s, via: d1, from: 60s, for: 10s}}
