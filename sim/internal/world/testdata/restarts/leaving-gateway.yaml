about: A leaving node admits no search of another cluster, which uses the remaining gateway instead.
cluster: {managers: 1, data: 1, coordinators: 1}
remotes: {far: {cluster: {managers: 1, data: 2, indices: {logs: {replicas: 1}}}}}
load: {web: {index: "far:logs", every: 50ms, takes: 1s, for: 3s}}
steps: [{at: 2s, leave: far-d2}]
expect: [load.web.from(2025ms).served == 19]
