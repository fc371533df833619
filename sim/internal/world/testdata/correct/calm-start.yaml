about: Without a fault, no search may meet an unavailable owner, not even in the first seconds.
cluster: {coordinators: 1}
groups: {g: {shared_limit: 5}}
load: {w: {group: g, rate: 5/s, for: 5s}}
