package check_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// A bucket with more permits than its limit may be what an unknown key allows. No key allows a search
// to be counted for another group.
func TestUnknownSettingIsInconclusiveInsteadOfFailed(t *testing.T) {
	state, err := cluster.Apply(cluster.Empty(), cluster.KeyBy.Create(cluster.Group{
		ID: "AAAAAAAAAAAAAAAAAAAAAA", Name: "web", ResiliencyMode: cluster.Enforced, UpdatedAt: 1,
		ResourceLimits: map[string]float64{"cpu": 0.1},
		Throttling:     &cluster.Throttling{By: cluster.ByRole, NodeLimit: new(int64(1))},
	}))
	require.NoError(t, err)
	for _, row := range []struct {
		forgotten string
		verdict   check.Verdict
		message   string
	}{
		{"throttling.shared_limit", check.Failed, "over the limit"},
		{"settings", check.Failed, "over the limit"},
		{"username", check.Failed, "over the limit"},
		{"throttling.node_limit", check.Inconclusive, "the checks do not know the field throttling.node_limit of group web"},
		{"resource_limits", check.Inconclusive, "the checks do not know the field resource_limits of group web"},
		{"resource_limits.cpu", check.Inconclusive, "the checks do not know the field resource_limits.cpu of group web"},
		{"role", check.Inconclusive, "the checks do not know the attribute role of group web"},
	} {
		t.Run(row.forgotten, func(t *testing.T) {
			set := check.NewSet(wlm.Switches{DimensionKey: cluster.KeyBy}, scenario.PermitsBounded, scenario.RejectionAttribution)
			set.Forget(row.forgotten)
			set.Witness("m1", 1).Applying(state)
			observeAll(set, events(acquired("one", 2, 1), rejected("two"), counted("two", "other")))
			require.Equal(t, row.verdict == check.Failed, set.SoFar("stopped")[0].Verdict == check.Failed)
			results := set.Finish(facts())
			require.Equal(t, row.verdict, results[0].Verdict)
			require.Contains(t, results[0].Message, row.message)
			require.Equal(t, check.Failed, results[1].Verdict, results[1].Message)
		})
	}
}

// A field beside throttling, such as a queue, may also matter in a group that has no limit.
func TestUnknownFieldOfAGroupWithoutThrottlingIsInconclusive(t *testing.T) {
	state, err := cluster.Apply(cluster.Empty(), cluster.KeyBy.Create(cluster.Group{
		ID: "AAAAAAAAAAAAAAAAAAAAAA", Name: "web", ResiliencyMode: cluster.Enforced, UpdatedAt: 1,
		ResourceLimits: map[string]float64{"cpu": 0.1},
	}))
	require.NoError(t, err)
	set := check.NewSet(wlm.Switches{DimensionKey: cluster.KeyBy}, scenario.PermitsBounded)
	set.Forget("resiliency_mode")
	set.Witness("m1", 1).Applying(state)
	require.Equal(t, check.Inconclusive, set.Finish(facts())[0].Verdict)
}

// Without a witness, only the node's own event names the attribute.
func TestPermitsRequiredDoesNotGuessAnUnknownAttribute(t *testing.T) {
	for by, want := range map[string]check.Verdict{"username": check.Failed, "tenant": check.Inconclusive} {
		run := events(modeComes(cluster.Enabled), reads("a", "bob", nil, by), runs("a"))
		require.Equal(t, want, runCheck(wlm.Switches{}, scenario.PermitsRequired, run, facts()).Verdict, by)
	}
}
