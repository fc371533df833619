about: A restarted node waits in each of 70 versions.
cluster: {delays: {applier.published: 2s}}
groups: {g: {node_limit: 1}}
steps: [{at: 1s, put_group: g, node_limit: 2, every: 5s, times: 70}, {at: 6m, crash: d2, for: 5s}]
