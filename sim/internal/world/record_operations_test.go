package world_test

import (
	"testing"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

// Each run has many writes of unknown outcome, whose subsets history_linearizable cannot all try.
func TestWritesToALostLeaderLeaveARunConclusive(t *testing.T) {
	testenv.Slow(t)
	for _, row := range []struct{ name, text string }{
		{"a new group", `
cluster: {failure_detection: opensearch}
steps:
  - {at: 5s, pause: m1, for: 40s}
  - {at: 6s, every: 2s, times: 20, put_group: g, node_limit: 3, via: m2}`},
		{"200 updates of an existing group", `
cluster: {failure_detection: opensearch}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, pause: m1, for: 45s}
  - {at: 2s, every: 130ms, times: 200, put_group: g, node_limit: 2, via: d2}
  - {at: 50s, put_group: g, shared_limit: 3, via: d2}`},
		{"fast detection", `
cluster: {failure_detection: fast}
steps:
  - {at: 1s, pause: m1, for: 8s}
  - {at: 1010ms, every: 50ms, times: 60, put_group: g, node_limit: 2, via: d2}`},
		{"a later write of unknown outcome is committed", `
cluster: {failure_detection: fast}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, pause: m1, for: 8s}
  - {at: 1010ms, every: 5ms, times: 40, put_group: g, node_limit: 2, via: d2}
  - {at: 20s, delay: applier.published, node: d1, for: 3s}
  - {at: 20100ms, put_group: g, shared_limit: 3, via: d2}
  - {at: 21s, crash: leader, for: 5s}
  - {at: 40s, get_groups: after, via: d2, expect: 200}`},
	} {
		t.Run(row.name, func(t *testing.T) { holds(t, run(t, row.text)) })
	}
}
