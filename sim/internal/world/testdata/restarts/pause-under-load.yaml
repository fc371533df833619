about: The share of 429s returns to normal after a pause.
seed: 4
cluster: {coordinators: 1, indices: {logs: {shards: 3}}}
groups: {g: {node_limit: 5}}
load: {web: {group: g, rate: 100/s, takes: 10ms, for: 25s}}
steps: [{at: 2s, pause: c1, for: 12s}]
expect: [load.web.from(19s).throttled_share < 20%]
