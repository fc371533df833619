package fuzz_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/cli/internal/fuzz"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestGeneratedTestsAreValidAndVaried(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	var texts [2]strings.Builder
	for seed := range uint64(200) {
		test := fuzz.Generate(seed, nil)
		require.Equal(t, test, fuzz.Generate(seed, nil))
		texts[seed%2].Write(test.Text)
		if seed%2 == 0 && seed > 40 {
			continue // clusters take longer to parse
		}
		f, err := scenario.Parse(test.Name, test.Text)
		require.NoError(t, err)
		require.Equal(t, seed%2 == 1, f.Explore != nil)
		if f.Explore != nil {
			require.Contains(t, []int{2, 3, 4}, len(f.Explore.Actors))
		}
	}
	both := []string{"by: role", "by: username", "by: group", "shared_limit", "put_group", "delete_group", "_rule", "put_settings", "get_stats", "end:", "lookups", "page_of", "pit:"}
	for kind, own := range [][]string{{"searches:", "timeout:", "lookup_depth", "coordinators:", "crash:", "link:", "disk: lost", "join:", "group: crowd", "g19:"}, {"hold: true", "index: gone"}} {
		for _, word := range append(own, both...) {
			require.True(t, strings.Contains(texts[kind].String(), word), "kind %d lacks %s", kind, word)
		}
	}
}

func TestCrowdsAreValid(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	seeds := []uint64{504605018} // it deletes group b
	for i := range uint64(50) {
		seeds = append(seeds, 18+40*i)
	}
	for _, seed := range seeds {
		test := fuzz.Generate(seed, nil)
		require.Contains(t, string(test.Text), "group: crowd")
		_, err := scenario.Parse(test.Name, test.Text)
		require.NoError(t, err)
	}
}

func TestCoverageLeavesOutVacuousAndUncheckedInvariants(t *testing.T) {
	var recorder fuzz.Recorder
	recorder.Reach(probe.Acquired)
	recorder.Reach(probe.CoordinatorRead)
	results := []*result.Result{{Reached: recorder.Reached(), Checks: result.Of([]check.Result{
		{Name: "permits_bounded", Verdict: check.ExpectedFailure},
		{Name: "rejection_kept", Verdict: check.NotChecked, Idle: true},
		{Name: "principal_stays", Verdict: check.NotChecked},
	})}}
	require.Equal(t, []string{"coordinator.state_read", "wlm.acquired"}, fuzz.Steps(results).Reached)
	require.Equal(t, []string{"permits_bounded in 1 test"}, fuzz.ExpectedFailures(results))
	require.Equal(t, []string{"permits_bounded"}, fuzz.Invariants(results).Reached)
}
