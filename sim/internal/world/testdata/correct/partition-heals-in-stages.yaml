about: A release is given up and sent again, since a partition heals in two stages.
seed: 1
cluster: {nodes: 3}
groups: {g: {shared_limit: 4, by: username}}
load: {w: {group: g, users: 10, rate: 5/s, takes: {mean: 3s}, for: 15s}}
steps: [{at: 5s, link: [m2, m1], loss: 1, for: 12s}, {at: 5s, link: [m2, m3], loss: 1, for: 25s}]
