about: A cancelled search frees the only worker. If it kept the worker, the run must soon fail, although the pool looks busy.
cluster: {nodes: 1, workers: 1, indices: {logs: {shards: 1}}}
load: {l: {burst: 1, takes: 5s, cancel_after: 1s}}
steps:
  - {at: 3s, search: s}
