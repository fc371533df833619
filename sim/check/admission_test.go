package check_test

import (
	"slices"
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

func TestAdmissionMatchesGivesTheReasonOfTheModel(t *testing.T) {
	const id = "AAAAAAAAAAAAAAAAAAAAAA"
	switches, _ := wlm.SwitchesOf(wlm.Profile310) // a known name
	for reason, row := range map[string]struct {
		mode     string
		by       cluster.Attribute
		decision probe.Step
	}{
		"its group is limited by username, and the search has none":                                      {"enabled", cluster.ByUsername, probe.Rejected},
		"the mode is monitor_only in version 2":                                                          {"monitor_only", cluster.ByGroup, probe.Rejected},
		"in version 2 the mode is enabled and its group has resiliency_mode enforced, with node_limit 3": {"enabled", cluster.ByGroup, probe.FannedOut},
	} {
		state, err := cluster.Apply(cluster.Empty(), &cluster.PutSettings{Persistent: map[string]*string{cluster.SettingMode: &row.mode}})
		require.NoError(t, err)
		state, err = cluster.Apply(state, switches.DimensionKey.Create(cluster.Group{
			ID: id, Name: "g", ResiliencyMode: cluster.Enforced, ResourceLimits: map[string]float64{"cpu": 0.1},
			Throttling: &cluster.Throttling{Attribute: row.by, NodeLimit: new(int64(3))},
		}))
		require.NoError(t, err)

		set := check.NewSet(switches)
		witness := set.Witness("m1", 1)
		witness.Applying(state)
		witness.Acknowledged(state.Version())
		witness.Searching(t.Context(), coordinator.Request{ID: "s", GroupHeader: id})
		for _, step := range []probe.Step{probe.CoordinatorRead, row.decision} {
			set.Observe(history.Event{Kind: string(step), Node: "m1", Incarnation: 1, Search: "s", Group: id, Version: state.Version()})
		}

		results := set.Finish(&check.Facts{})
		result := results[slices.IndexFunc(results, func(r check.Result) bool { return r.Name == string(scenario.AdmissionMatches) })]
		require.Equal(t, check.Failed, result.Verdict, reason)
		require.Contains(t, result.Message, ", because "+reason+", at ")
	}
}
