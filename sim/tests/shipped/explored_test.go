package shipped_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// anywhere leaves the preemptions at locks and atomics to make run and make soak.
func anywhere() *int {
	if testenv.Soak() {
		return nil
	}
	return new(0)
}

// exhausted explores a file. An exploration of one node has to be complete.
func exhausted(t *testing.T, f *scenario.File, o explore.Options) *result.Result {
	t.Helper()
	r, err := explore.Run(f, o)
	require.NoError(t, err)
	require.True(t, r.Exploration.Complete || r.Exploration.Drawn, r.Repeat)
	return r
}

// witnesses has schedules that show what a file requires under a profile, where finding them takes
// thousands of others. One that is outdated only makes the tests slower. The registration lag has
// none, so that the tests still show that the search finds an outcome with two preemptions.
var witnesses = map[[2]string]string{
	{"explore/settings-and-a-group-in-one-version.yaml", "submitted"}:        "change applier×4 second×3 first×11 second×8 applier×3",
	{"explore/a-limit-shrinks-while-a-search-is-admitted.yaml", "submitted"}: "update×2 applier×5 first×3 second×4 first×6 second×5",
}

// witnessed returns the checks of a file in its schedule of [witnesses], or nil if none fits.
func witnessed(t *testing.T, f *scenario.File, path, profile string) []result.Check {
	text := witnesses[[2]string{path, profile}]
	if text == "" {
		return nil
	}
	schedule, err := explore.ParseSchedule(text)
	require.NoError(t, err)
	r, err := explore.Run(f, explore.Options{Profile: profile, Schedule: schedule})
	if err != nil {
		t.Log("the witness is outdated:", err)
		return nil
	}
	return r.Checks
}

// decides reports whether the checks of a witness include no failure, and show all that r left open.
func decides(witness []result.Check, r *result.Result) bool {
	return !slices.ContainsFunc(witness, hasFailed) && !slices.ContainsFunc(r.Checks, func(open result.Check) bool {
		return open.Verdict == check.Inconclusive && !slices.ContainsFunc(witness, func(c result.Check) bool {
			return c.Name == open.Name && c.Line == open.Line && (c.Verdict == check.Passed || c.Verdict == check.ExpectedFailure)
		})
	})
}

func hasFailed(c result.Check) bool { return c.Verdict == check.Failed }

// explored explores a file under a profile, and returns bounds within which it has its outcomes.
// Without WLMSIM_SOAK it exhausts lower bounds than the file's, and goes beyond them only until
// it has seen the outcomes that the file requires.
func explored(t *testing.T, path, profile string) (*result.Result, explore.Options) {
	t.Helper()
	f := readScenario(t, path)
	full := explore.Options{Path: "scenarios/" + path, Profile: profile, Anywhere: anywhere()}
	if testenv.Soak() {
		return exhausted(t, f, full), full
	}
	reduced := full
	if explore.Whole(f) {
		reduced.Schedules = 20
	} else {
		reduced.Preemptions = new(1)
	}
	r := exhausted(t, f, reduced)
	if r.Verdict != check.Inconclusive {
		return r, reduced
	}
	if witness := witnessed(t, f, path, profile); witness != nil && decides(witness, r) {
		r.Checks = slices.DeleteFunc(r.Checks, func(c result.Check) bool { return c.Verdict == check.Inconclusive })
		r.Verdict = check.Passed
		return r, full
	}
	untilDecided := full
	untilDecided.Until = func(r *result.Result) bool { return r.Verdict != check.Inconclusive }
	r, err := explore.Run(f, untilDecided)
	require.NoError(t, err)
	return r, full
}

func requireExplorationPassed(t *testing.T, r *result.Result) {
	t.Helper()
	for _, c := range r.Checks {
		if c.Verdict == check.Failed || c.Verdict == check.Inconclusive {
			t.Errorf("%s:%d: %s: %s %s; schedule %s", r.File, c.Line, c.Verdict, c.Name, c.Message, c.Schedule)
		}
	}
	require.Equal(t, check.Passed, r.Verdict, r.Repeat)
}

// explorations lists the files that explore a single node, where all orders can be
// executed.
func explorations(t *testing.T) []string {
	t.Helper()
	var found []string
	for _, path := range scenarioPaths(t) {
		if f := cachedScenario(t, path); f.Explore != nil && f.Explore.Node != "" {
			found = append(found, path)
		}
	}
	require.GreaterOrEqual(t, len(found), 26)
	return found
}

// Every exploration passes under the profiles other than its own, within the bounds of
// [explored]. Package explore and the tests of regressions use the file's own profile.
func TestEveryExplorationPassesUnderEveryProfile(t *testing.T) {
	testenv.Slow(t)
	for _, path := range testenv.Sample(explorations(t)) {
		f := cachedScenario(t, path)
		for _, profile := range profilesOf(f) {
			t.Run(path+"/"+profile, func(t *testing.T) {
				t.Parallel()
				r, _ := explored(t, path, profile)
				requireExplorationPassed(t, r)
			})
		}
	}
}

// If a file has outcomes for a profile, it fails under that profile without them.
func TestExplorationsFailWithoutTheirProfileOutcomes(t *testing.T) {
	testenv.Slow(t)
	differing := slices.DeleteFunc(explorations(t), func(path string) bool { return len(cachedScenario(t, path).Under) == 0 })
	for _, path := range sampled(differing) {
		f := readScenario(t, path)
		for profile := range f.Under {
			t.Run(path+"/"+profile, func(t *testing.T) {
				t.Parallel()
				f := readScenario(t, path)
				f.Under = nil
				if slices.ContainsFunc(witnessed(t, f, path, profile), hasFailed) {
					return
				}
				failed := func(r *result.Result) bool { return r.Verdict == check.Failed }
				r, err := explore.Run(f, explore.Options{Profile: profile, Schedules: 5_000, Anywhere: anywhere(), Until: failed})
				require.NoError(t, err)
				require.NotEqual(t, check.Passed, r.Verdict, "the file passes without the outcomes for this profile")
			})
		}
	}
}

// With together:, the node applies two changes as one version, in seven steps of the
// applier. As two versions they take twelve.
func TestTogetherMakesOneVersion(t *testing.T) {
	const path = "explore/settings-and-a-group-in-one-version.yaml"
	steps := func(set ...string) int {
		r, err := explore.Run(readScenario(t, path, set...), explore.Options{Schedules: 1})
		require.NoError(t, err)
		n, s := 0, r.Exploration.Outcomes[0].Schedule
		schedule, err := explore.ParseSchedule(s)
		require.NoError(t, err)
		for _, thread := range schedule {
			if thread == "applier" {
				n++
			}
		}
		return n
	}
	require.Equal(t, []int{7, 12}, []int{steps(), steps("explore.together=[]")})
}

// The example of an exploration in scenarios/README.md passes, and fails with the known bug
// acquire=rollback.
func TestTheExplorationInTheReadme(t *testing.T) {
	testenv.Slow(t)
	readme, err := os.ReadFile(scenarioDir + "/README.md")
	require.NoError(t, err)
	_, example, _ := strings.Cut(string(readme), "```yaml\n")
	example, _, _ = strings.Cut(example, "```")
	for acquire, want := range map[string]check.Verdict{"acquire=exact": check.Passed, "acquire=rollback": check.Failed} {
		f, err := scenario.Parse("example.yaml", []byte(example), "switches."+acquire)
		require.NoError(t, err)
		r, err := explore.Run(f, explore.Options{})
		require.NoError(t, err)
		require.True(t, r.Exploration.Complete)
		require.Equal(t, want, r.Verdict, acquire)
	}
}

// What scenarios/README.md says of the limits of 3 and of 30, and the README's picture of no limit.
func TestTheLimitsInTheReadme(t *testing.T) {
	testenv.Slow(t)
	quiet := func(path string, set ...string) result.Searches {
		return runScenario(t, path, "", set...).Loads["quiet"]
	}
	three := quiet("load/a-noisy-neighbour-stays-outside.yaml")
	require.Equal(t, three.Sent, three.Served)
	require.InDelta(t, 50, three.Latency.P50, 20)
	require.Greater(t, quiet("load/a-noisy-neighbour-stays-outside.yaml", "groups.portal.node_limit=30").Latency.P50, 500.0)
	none := quiet("load/without-a-limit-everybody-waits.yaml")
	require.InDelta(t, 1.0/3, float64(none.Failed)/float64(none.Sent), 0.1)
}
