about: A replay of 60 searches from 2 users in 9.986s.
imported:
  distortions:
    - kind: nodes
cluster:
  managers: 1   # assumed: a scenario needs a dedicated manager; it gets no searches
  data: 3   # assumed
  workers: 30   # assumed: enough that no search queues
  latency: 10µs   # assumed: the durations already include the network
  indices:
    logs: {shards: 1, replicas: 1}   # assumed
  placement: balanced   # assumed
groups:   # assumed
  logs: {node_limit: none, by: username}
rules:   # assumed
  logs: {group: logs, indices: [logs]}
load:
  requests: {via: data, trace: imported-requests.csv}

# How wlmsim import made this file:
# fitted    rate: observed 6.01/s, simulated 6.01/s
# fitted    median: observed 353 ms, simulated 353 ms
# fitted    mean: observed 342 ms, simulated 342 ms
# fitted    concurrency: observed 2.06, simulated 2.06
# assumed   a random data node coordinates each search
# assumed   1 shard for logs
# assumed   search pools that never fill, so a replay cannot show how a limit affects latency
# checked   nothing; to check the search rate, import both a log and a cluster that has counted searches
