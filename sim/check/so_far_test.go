package check_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/rarepath"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestStoppedRunKeepsViolationsAndPassesNothing(t *testing.T) {
	set := check.NewSet(wlm.Switches{Queue: wlm.QueueWaits})
	// At the end of a run, a search without a response would violate one_outcome.
	set.Observe(history.Event{Kind: history.RequestSent, Node: "m1", Search: "open"})
	set.Observe(history.Event{Kind: history.ReplicaEvent, Node: "m1", Detail: rarepath.Diverged})

	results := set.SoFar("stopped")
	require.Len(t, results, len(scenario.Invariants()))
	for _, r := range results {
		if r.Name == string(scenario.StatesEqual) {
			require.Equal(t, check.Failed, r.Verdict)
		} else {
			require.Equal(t, check.Result{Name: r.Name, Verdict: check.NotChecked, Message: "stopped"}, r)
		}
	}
}
