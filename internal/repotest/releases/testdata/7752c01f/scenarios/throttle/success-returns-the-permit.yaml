about: A permit is released before the response is sent, so a sequential client is never throttled by a node_limit of 1.
groups: {one: {node_limit: 1}}
load:
  chain: {group: one, via: m1, clients: 1, for: 10s}
expect:
  - load.chain.served > 300
  - load.chain.throttled == 0
