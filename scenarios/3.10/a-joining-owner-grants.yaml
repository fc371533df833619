about: A new node that has applied no cluster state yet grants shared permits, and does not deny that it is their owner.
cluster: {managers: 1, data: 1, coordinators: 1, settings: {cluster.publish.timeout: 2s}}
groups: {g: {shared_limit: 1, by: username}}
load:
  web: {users: 20, group: g, burst: 20, from: 11s, takes: 1ms}
steps:
  - {at: 6s, join: d2}
  - {at: 6s, delay: applier.received, node: d2, for: 8s}
expect:
  - load.web.served == 20
