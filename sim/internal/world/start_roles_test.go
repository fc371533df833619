package world_test

import "testing"

func TestNodesAreManagersAndDataNodes(t *testing.T) {
	holds(t, run(t, `
cluster: {nodes: 2, coordinators: 1}
remotes: {both: {cluster: {nodes: 1}}, apart: {}}
steps:
  - {at: 0s, join: m3}
  - {at: 3s, create_index: wide, shards: 3}
  - {at: 4s, crash: m3, for: 2s}
  - {at: 4s, crash: apart-m1, for: 2s}
  - {at: 5s, search: local, index: wide, expect: 'shards.failed_nodes == ["m3"]'}
  - {at: 5s, search: remote, index: "both:logs,apart:logs", expect: shards.successful == 2}`))
}
