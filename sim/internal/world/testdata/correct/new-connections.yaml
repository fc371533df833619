about: A request and its response both wait for a new connection, and so miss the timeout.
cluster: {data: 27, latency: 40ms}
groups: {g: {shared_limit: 5, by: username}}
load: {w: {group: g, users: 30, rate: 100/s, takes: 300ms, via: all, for: 2s}}
