package shipped_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// reviewBugs are the four bugs that the review found, by the invariant that they break:
// a search runs although its rejection failed to be counted, a rejection is counted on the
// default group, a user name leaves its node, and two users share a bucket. For each bug,
// one file shows it with every seed, and another one with some seeds.
var reviewBugs = []struct {
	invariant scenario.Invariant
	always    string // in the folder of scenarios
	sometimes string // in testdata
}{
	{scenario.RejectionKept, "lag/a-rejection-survives-a-change-of-the-counters.yaml", "a-rejection-meets-a-write-of-the-counters.yaml"},
	{scenario.RejectionAttribution, "lag/the-limit-holds-before-the-counters-exist.yaml", "a-rejection-comes-before-the-counters.yaml"},
	{scenario.PrincipalStays, "principal/a-principal-stays-on-its-coordinator.yaml", "a-search-is-sent-to-another-node.yaml"},
	{scenario.BucketsDistinct, "principal/a-comma-does-not-merge-users.yaml", "a-name-with-a-comma-comes-beside-another.yaml"},
}

// countSeeds returns how many seeds it tried, and how many of them show a bug. Without
// WLMSIM_SOAK, it stops after ten if one did and one did not.
func countSeeds(showsBug func(seed uint64) bool) (tried, shown uint64) {
	for tried < testenv.Iterations[uint64](40, 10_000) {
		if showsBug(tried) {
			shown++
		}
		tried++
		if !testenv.Soak() && tried >= 10 && shown > 0 && shown < tried {
			break
		}
	}
	return tried, shown
}

// Every seed shows the bug under the profile submitted, and none under reviewed.
func TestReviewBugsOccurOnlyAsSubmitted(t *testing.T) {
	testenv.Slow(t)
	for _, r := range reviewBugs {
		f := readScenario(t, r.always)
		for _, profile := range []string{"submitted", "reviewed"} {
			t.Run(string(r.invariant)+"/"+profile, func(t *testing.T) {
				t.Parallel()
				for seed := range testenv.Iterations[uint64](1, 500) {
					result := seeded(t, f, "scenarios/"+r.always, profile, seed)
					requirePassed(t, result)
					require.Equal(t, profile == "submitted", shows(t, result, r.invariant))
				}
			})
		}
	}
}

// Under submitted some seeds show the bug, and the test logs how many. Under reviewed none
// does.
func TestRandomSeedsFindReviewBugsOnlyAsSubmitted(t *testing.T) {
	testenv.Slow(t)
	for _, r := range reviewBugs {
		path := "testdata/" + r.sometimes
		f, err := scenario.Read(path)
		require.NoError(t, err)
		t.Run(string(r.invariant)+"/reviewed", func(t *testing.T) {
			t.Parallel()
			for seed := range testenv.Iterations[uint64](10, 10_000) {
				requirePassed(t, seeded(t, f, "sim/tests/shipped/"+path, "reviewed", seed))
			}
		})
		t.Run(string(r.invariant)+"/submitted", func(t *testing.T) {
			t.Parallel()
			n, met := countSeeds(func(seed uint64) bool {
				return shows(t, seeded(t, f, "sim/tests/shipped/"+path, "submitted", seed), r.invariant)
			})
			t.Logf("%s: %d of %d seeds show the bug as submitted, %.1f%%", path, met, n, 100*float64(met)/float64(n))
			require.Positive(t, met, "no seed shows the bug")
			require.Less(t, met, n, "every seed shows the bug")
		})
	}
}

func seeded(t *testing.T, f *scenario.File, path, profile string, seed uint64) *result.Result {
	t.Helper()
	r, err := world.Run(f, world.Options{Path: path, Profile: profile, Seed: &seed})
	require.NoError(t, err, "seed %d", seed)
	return r
}

// shows reports whether a run shows the known bug that breaks an invariant. All other
// checks must pass, fail as expected, or have nothing to check in this run.
func shows(t *testing.T, r *result.Result, invariant scenario.Invariant) bool {
	t.Helper()
	met := false
	for _, c := range r.Checks {
		if c.Name == string(invariant) {
			met = c.Verdict == check.ExpectedFailure
			require.NotEqual(t, check.Failed, c.Verdict, "%s: %s; %s", c.Name, c.Message, r.Repeat)
			continue
		}
		require.Contains(t, []check.Verdict{check.Passed, check.ExpectedFailure, check.NotChecked}, c.Verdict, "%s: %s; %s", c.Name, c.Message, r.Repeat)
	}
	return met
}

// With acquire: rollback, two searches refuse each other under some seeds. With exact, one
// of them is always admitted.
func TestSearchesRefuseEachOtherOnlyWithRollback(t *testing.T) {
	const path = "testdata/two-searches-come-at-once.yaml"
	rollback, err := scenario.Read(path)
	require.NoError(t, err)
	exact, err := rollback.Set("switches.acquire=exact")
	require.NoError(t, err)
	n, refused := countSeeds(func(seed uint64) bool {
		requirePassed(t, seeded(t, exact, "sim/tests/shipped/"+path, "", seed))
		return seeded(t, rollback, "sim/tests/shipped/"+path, "", seed).Verdict == check.Failed
	})
	t.Logf("%s: %d of %d seeds refuse both, %.1f%%", path, refused, n, 100*float64(refused)/float64(n))
	require.Positive(t, refused, "no seed shows the bug")
	require.Less(t, refused, n, "every seed shows the bug")
}
