about: The release that follows a paused owner's return does not overtake a request on a link with much jitter.
seed: 3
cluster: {managers: 1, data: 2, coordinators: 1, indices: {logs: {shards: 2, replicas: 1}}}
groups: {g: {shared_limit: 3}}
load: {web: {group: g, every: 200ms, takes: 500ms, for: 45s}}
steps: [{at: 2s, pause: d2, for: 12s}, {at: 1s, link: [c1, d2], latency: 20ms..1800ms, for: 20s}]
expect: [load.web.from(40s).throttled == 0]
