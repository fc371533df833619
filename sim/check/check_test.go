package check_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// All returns the checks in the order of the invariants.
func TestEveryInvariantHasACheck(t *testing.T) {
	var names, invariants []scenario.Invariant
	for _, c := range check.All(wlm.Switches{Queue: wlm.QueueWaits}) {
		names = append(names, c.Name())
	}
	for _, m := range scenario.Invariants() {
		invariants = append(invariants, m.Invariant)
	}
	require.Equal(t, invariants, names)
}

func TestSelectedChecksKeepTheirOrder(t *testing.T) {
	all := check.All(wlm.Switches{}, scenario.Settles, scenario.PermitsReturn)
	require.Len(t, all, 2)
	require.Equal(t, scenario.PermitsReturn, all[0].Name())
	require.Equal(t, scenario.Settles, all[1].Name())
	require.PanicsWithValue(t, `check: unknown invariant "guess"`, func() { check.All(wlm.Switches{}, "guess") })
}

func TestChecksWithoutTheirFactsAreNotChecked(t *testing.T) {
	set := check.NewSet(wlm.Switches{})
	var skipped []string
	for _, r := range set.Finish(&check.Facts{}) {
		if verdictOf(r) == check.NotChecked {
			skipped = append(skipped, r.Name)
		} else {
			require.Equal(t, idle, verdictOf(r), r.Name)
		}
	}
	require.Equal(t, []string{
		"permits_return", "one_outcome", "counters_add_up", "rejection_attribution", "principal_stays", "states_equal",
		"history_linearizable", "settles", "admission_matches", "grants_match", "stats_match",
	}, skipped, "the others watch events alone")
}

func TestCompleteAddsTheInvariantsThatWereNotChecked(t *testing.T) {
	settled := check.Result{Name: string(scenario.Settles), Verdict: check.Passed}
	all := check.Complete(&wlm.Switches{Queue: wlm.QueueWaits}, []check.Result{settled}, "why")
	require.Len(t, all, len(scenario.Invariants()))
	verdicts := []check.Verdict{}
	for i, m := range scenario.Invariants() {
		want := check.Result{Name: string(m.Invariant), Verdict: check.NotChecked, Message: "why"}
		if m.Invariant == scenario.Settles {
			want = settled
		}
		require.Equal(t, want, all[i])
		verdicts = append(verdicts, all[i].Verdict)
	}
	require.Equal(t, check.Passed, check.Worst(verdicts...))
}

// In this run one search is admitted, another one is rejected meanwhile, and the state
// changes.
func TestAllChecksPassForACorrectRun(t *testing.T) {
	set, one := check.NewSet(wlm.Switches{}), admittedRun("one")
	set.Witness("m2", 1)
	for _, e := range events(cleanVersions(), one[:5], refusedRun("two"), one[5:]) {
		set.Observe(e)
	}
	f := facts(countersOf(1, 1, 0, throttledOf("g", 1), throttledOf(cluster.DefaultGroupID, 0)))
	f.States = []check.NodeState{{Node: "m1", State: cluster.Empty()}, {Node: "m2", State: cluster.Empty()}}
	f.Operations, f.Wire, f.Settle = []check.Operation{}, &check.Wire{}, &check.Settle{Bound: 2, Took: 1}
	var unexercised []string
	for _, r := range set.Finish(f) {
		if r.Idle {
			unexercised = append(unexercised, r.Name)
			continue
		}
		require.Equal(t, check.Passed, r.Verdict, "%s: %s", r.Name, r.Message)
	}
	require.Equal(t, []string{"permits_required", "contexts_end", "history_linearizable", "admission_matches", "grants_match", "stats_match", "multi_search_once", "states_immutable", "clients_isolated"}, unexercised)
}

func TestAMessageHasTheFirstCaseAndTheNumberOfOthers(t *testing.T) {
	r := runCheck(wlm.Switches{}, scenario.PermitsBounded, events(acquired("one", 2, 1), acquired("two", 3, 1)), &check.Facts{})
	require.Equal(t, "a bucket's permit count was zero or over the limit after an acquire: "+
		"search \"one\" (group g, bucket 0000000000000007, node m1) brought the count to 2, under limit 1 of cluster state version 0, at 0s; the run had 2 more such violations", r.Message)
}

func BenchmarkObserveThrottled(b *testing.B) {
	set, run := check.NewSet(wlm.Switches{}), refusedRun("two")
	for b.Loop() {
		for i := range run {
			set.Observe(run[i])
		}
	}
}

func BenchmarkObserveAdmitted(b *testing.B) {
	set, run := check.NewSet(wlm.Switches{}), admittedRun("one")
	for b.Loop() {
		for i := range run {
			set.Observe(run[i])
		}
	}
}

func TestMessagesHaveNoLongLine(t *testing.T) {
	panicked := history.Event{Kind: history.Panicked, Node: "m1", Detail: strings.Repeat("é", 5000)}
	r := runCheck(wlm.Switches{}, scenario.NoPanic, events(panicked), &check.Facts{})
	require.Regexp(t, `^a node panicked: node m1: é{300,350} \.\.\. é{90,100} at 0s$`, r.Message)
}
