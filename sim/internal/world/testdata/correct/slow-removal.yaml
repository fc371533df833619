about: The removal of a crashed owner waits in the leader's delay.
cluster: {delays: {cluster.proposed: 40s}}
groups: {g: {shared_limit: 5, by: username}}
load: {w: {group: g, users: 20, rate: 5/s, for: 50s}}
steps: [{at: 2s, crash: d2}]
