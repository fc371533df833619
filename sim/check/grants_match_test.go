package check_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestAProcessWithoutAStateMayGrantOnlyAsTheCoordinatorsOwner(t *testing.T) {
	state, err := cluster.Apply(cluster.Empty(), &cluster.PutNode{Node: cluster.Node{Name: "d1", ID: "id", Roles: []cluster.Role{cluster.Data}}})
	require.NoError(t, err)

	for granter, want := range map[string]check.Verdict{"d1": check.Passed, "d2": check.Failed} {
		set := check.NewSet(wlm.Switches{}, scenario.GrantsMatch)
		set.Witness(granter, 1)
		node := set.Witness("m1", 1)
		node.Applying(state)
		node.Acknowledged(state.Version())
		node.Searching(t.Context(), coordinator.Request{ID: "s"})
		for _, step := range []probe.Step{probe.CoordinatorRead, probe.SharedAsk} {
			set.Observe(history.Event{
				Kind: string(step), Node: "m1", Incarnation: 1, Search: "s", Group: cluster.DefaultGroupID, Version: state.Version(),
			})
		}
		set.Observe(history.Event{Kind: string(probe.SharedGrant), Node: granter, Incarnation: 1, Search: "s", Detail: "m1", Bucket: 7})

		r := set.Finish(&check.Facts{})[0]
		require.Equal(t, want, r.Verdict, "%s: %s", granter, r.Message)
	}
}
