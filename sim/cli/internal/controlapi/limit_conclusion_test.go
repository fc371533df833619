package controlapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

func TestLimitFailsIfANodeLacksOnlyTheSharedLimit(t *testing.T) {
	stale := control.Group{Name: "g", SharedLimit: 3, Throttled: new(uint64(0))}
	status := &control.Status{Nodes: []control.NodeStatus{
		{Name: "m2", State: control.Running, Report: &control.Report{Published: 1, Groups: []control.Group{stale}}},
	}}
	failure := func(shared int64) string {
		return Limit{Group: "g", NodeLimit: new(int64(0)), SharedLimit: shared}.conclude(status, status, "").Failure
	}
	require.Empty(t, failure(3))
	require.Contains(t, failure(5), "it is not in force on m2")
	require.Contains(t, failure(0), "it is not in force on m2", "the node has missed the removal")
}

func TestLimitSaysWhatEachNodeLacks(t *testing.T) {
	node := func(name string, groups ...control.Group) control.NodeStatus {
		return control.NodeStatus{Name: name, State: control.Running, Report: &control.Report{Groups: groups}}
	}
	applied := node("m1", control.Group{NodeLimit: 1, Throttled: new(uint64(0))})
	inTheLag := node("m2", control.Group{NodeLimit: 1})
	outdated := node("m3", control.Group{NodeLimit: 5, Throttled: new(uint64(0))})
	killed := control.NodeStatus{Name: "m4", State: control.Killed}
	behind := func(nodes ...control.NodeStatus) string {
		return nodesBehind(nodes, func(g control.Group) bool { return g.NodeLimit == 1 })
	}
	require.Empty(t, behind(applied, killed))
	require.Equal(t, "the group has no stats counters yet on m2", behind(applied, inTheLag))
	require.Equal(t, "it is not in force on m3, m5, and the group has no stats counters yet on m2", behind(inTheLag, outdated, node("m5")))
}
