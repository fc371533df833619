package check_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestAnItemMayInheritOnlyFromOneThatHasEnded(t *testing.T) {
	const id = "AAAAAAAAAAAAAAAAAAAAAA"
	state, err := cluster.Apply(cluster.Empty(), &cluster.CreateGroup{Group: cluster.Group{
		ID: id, Name: "g", ResiliencyMode: cluster.Enforced, ResourceLimits: map[string]float64{"cpu": 0.1},
	}})
	require.NoError(t, err)

	for _, row := range []struct {
		name      string
		tag       wlm.MultiSearchTag
		firstEnds bool
		want      check.Verdict
	}{
		{"the first item has ended", wlm.TagInherited, true, check.ExpectedFailure},
		{"the first item still runs", wlm.TagInherited, false, check.Failed},
		{"without the bug", wlm.TagOwn, true, check.Failed},
	} {
		set := check.NewSet(wlm.Switches{MultiSearchTag: row.tag, GroupHeader: wlm.HeaderKeepsOuter}, scenario.AdmissionMatches)
		node := set.Witness("m1", 1)
		node.Applying(state)
		begin := func(name string, turn *dispatch.Turn) {
			node.Searching(dispatch.WithTurn(t.Context(), turn), coordinator.Request{ID: name, Index: "logs", GroupHeader: id})
			set.Observe(history.Event{Kind: string(probe.CoordinatorRead), Node: "m1", Incarnation: 1, Search: name, Group: id, Version: state.Version()})
		}

		begin("first", &dispatch.Turn{})
		if row.firstEnds {
			set.Observe(answered("first", 429))
		}
		begin("second", &dispatch.Turn{Inherited: true, Last: true})

		r := set.Finish(&check.Facts{})[0]
		require.Equal(t, row.want, r.Verdict, "%s: %s", row.name, r.Message)
	}
}
