about: The reduce phase needs a search thread, so a coordinator with a full queue rejects entire searches, not just single shards.
cluster:
  data: 3
  workers: 4                                           # search threads per node
  queue: 20
  indices: {logs: {shards: 3, takes: {mean: 50ms}}}    # capacity is 80 searches per second
load:
  all: {rate: 90/s, for: 40s, size: 0, via: [d1, d2, d3]}
expect:
  - load.all.throttled == 0                            # no group has a limit
  - load.all.failed > 5 * load.all.sent / 100          # 429s in the fetch phase, after the shards responded
  - load.all.partial > load.all.failed
