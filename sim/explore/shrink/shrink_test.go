package shrink_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/explore/shrink"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestMain(m *testing.M) {
	testenv.UseOneProcessor()
	goleak.VerifyTestMain(m)
}

func readScenario(t *testing.T, path string, set ...string) *scenario.File {
	t.Helper()
	f, err := scenario.Read("../../../scenarios/"+path, set...)
	require.NoError(t, err)
	return f
}

// Without their group, both searches would get 200 in every schedule, race or not.
func TestFailedExpectationKeepsItsScenarioAndShortensItsSchedule(t *testing.T) {
	f, err := scenario.Parse("f", []byte(`profile: "3.10"
groups: {g: {node_limit: 1}}
explore:
  node: m1
  actors:
    first: [{search: first, group: g}]
    second: [{search: second, group: g}]
expect: [{never: first == 200 and second == 200}]
`))
	require.NoError(t, err)
	long, err := explore.ParseSchedule("first second first second first×7 second×2 first")
	require.NoError(t, err)
	r, err := explore.Run(f, explore.Options{Schedule: long})
	require.NoError(t, err)
	shrunk, err := shrink.Explore(t.Context(), f, r)
	require.NoError(t, err)
	require.True(t, shrunk.Least)
	require.Equal(t, string(scenario.Print(f)), string(scenario.Print(shrunk.File)))
	require.Equal(t, "first×10 second×10", shrunk.Failure.Schedule.String())
	again, err := explore.Run(shrunk.File, explore.Options{Schedule: shrunk.Failure.Schedule})
	require.NoError(t, err)
	require.Equal(t, check.Failed, again.Verdict)
}

// Without the first search or the group, the second would get 200 whatever the limit is.
func TestFailedExpectationOfRunKeepsItsCause(t *testing.T) {
	f, err := scenario.Parse("f", []byte(`cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 2}}
steps:
  - {at: 0s, search: first, group: g, takes: 2s}
  - {at: 1s, search: second, group: g, expect: 429}
`))
	require.NoError(t, err)
	r, err := world.Run(f, world.Options{})
	require.NoError(t, err)
	shrunk, err := shrink.Run(t.Context(), f, r, nil, inProcess)
	require.NoError(t, err)
	require.True(t, shrunk.Whole)
	fixed, err := scenario.Parse("f", shrunk.Text("f"), "groups.g.node_limit=1")
	require.NoError(t, err)
	r, err = world.Run(fixed, world.Options{})
	require.NoError(t, err)
	require.Equal(t, check.Passed, r.Verdict)
}

// Invariants 1 and 2 for runs.
func TestARunShrinks(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	f := readScenario(t, "regression/a-search-refuses-itself.yaml", "profile=3.10", "under={}", "expect=[alone.status == 200]")
	r, err := world.Run(f, world.Options{})
	require.NoError(t, err)
	shrunk, err := shrink.Run(t.Context(), f, r, nil, inProcess)
	require.NoError(t, err)
	require.True(t, shrunk.Least)
	require.Equal(t, `# check: expect alone.status == 200
# failure: expectation failed: alone.status is 429, expected 200
# seed: 0
# repeat: wlmsim run small.yaml --seed 0
profile: "3.10"
switches: {nested: charged}
cluster:
  managers: 1
  data: 1
  failure_detection: opensearch
groups:
  g: {node_limit: 1}
steps:
  - {at: 0s, search: alone, group: g, lookups: [logs]}
expect:
  - alone.status == 200
`, string(shrunk.Text("small.yaml")))
}

const threeStepScenario = `seed: 3
users: {bob: [admin]}
groups: {g: {node_limit: 5, by: username}}
load: {l: {group: g, rate: 100/s, for: 10s}}
steps:
  - {at: 1s, search: a, user: bob, via: d2, expect: 200}
  - {at: 2s, search: b, every: 1s, times: 5}
  - {after: a, at: 3s, search: c, takes: 5s}
`

// fakeRunner returns a runner that simulates nothing. Each run fails the check that failedCheck names.
func fakeRunner(failedCheck func(f *scenario.File, seed uint64) string) shrink.Runner {
	return func(_ context.Context, f *scenario.File, seed uint64) (*result.Result, error) {
		c := result.Check{Name: failedCheck(f, seed), Verdict: check.Failed}
		return &result.Result{Profile: f.Filled().Profile, Seed: seed, Checks: []result.Check{c}}, nil
	}
}

func hasStep(f *scenario.File, id string) bool {
	return slices.ContainsFunc(f.Steps, func(s scenario.Step) bool { return s.ID() == id })
}

// Shrinking keeps the parts that the failure needs, and lowers numbers while it still occurs. A failure of a
// different check does not count. If a smaller file fails only with another seed, the result gets that seed.
func TestShrinkingKeepsCauseOfFailure(t *testing.T) {
	testenv.Slow(t)
	const twoNodes = "cluster:\n  managers: 1\n  data: 1\n  failure_detection: opensearch\n"
	for name, row := range map[string]struct {
		failedCheck func(f *scenario.File, seed uint64) string
		want        string
	}{
		"two steps": {func(f *scenario.File, _ uint64) string {
			if hasStep(f, "a") && hasStep(f, "c") {
				return "one_outcome"
			}
			return "settles"
		}, "seed: 3\n" + twoNodes + "steps:\n  - {at: 0s, search: a}\n  - {at: 0s, search: c}\n"},
		"a repeated step": {func(f *scenario.File, _ uint64) string {
			if hasStep(f, "b") {
				return "one_outcome"
			}
			return ""
		}, "seed: 3\n" + twoNodes + "steps:\n  - {at: 0s, search: b}\n"},
		"a load of 3 s with its group": {func(f *scenario.File, _ uint64) string {
			if len(f.Load) > 0 && f.Load[0].Group == "g" && f.Load[0].For >= 3e9 {
				return "one_outcome"
			}
			return ""
		}, "seed: 3\n" + twoNodes + "groups:\n  g: {}\nload:\n  l: {group: g, rate: 1/s, for: 5s}\n"},
		"another seed": {func(f *scenario.File, seed uint64) string {
			if len(f.Steps) == 3 || seed == 5 {
				return "one_outcome"
			}
			return ""
		}, "seed: 5\n" + twoNodes},
	} {
		t.Run(name, func(t *testing.T) {
			f, err := scenario.Parse("f", []byte(threeStepScenario))
			require.NoError(t, err)
			run := fakeRunner(row.failedCheck)
			r, err := run(t.Context(), f, 3)
			require.NoError(t, err)
			shrunk, err := shrink.Run(t.Context(), f, r, nil, run)
			require.NoError(t, err)
			require.True(t, shrunk.Least)
			require.Equal(t, row.want, string(scenario.Print(shrunk.File)))
		})
	}
}

// When the context ends, the result is the smallest failing file found so far.
func TestTimeoutReturnsSmallestFileSoFar(t *testing.T) {
	f, err := scenario.Parse("f", []byte(threeStepScenario))
	require.NoError(t, err)
	ctx, stop := context.WithCancel(t.Context())
	run := fakeRunner(func(f *scenario.File, _ uint64) string {
		if len(f.Steps) == 0 {
			stop()
		}
		return "one_outcome"
	})
	r, err := run(ctx, f, 3)
	require.NoError(t, err)
	shrunk, err := shrink.Run(ctx, f, r, nil, run)
	require.NoError(t, err)
	require.False(t, shrunk.Least)
	require.Empty(t, shrunk.File.Load)
	require.NotEmpty(t, shrunk.File.Steps)
	_, err = shrink.Run(ctx, f, r, nil, run)
	require.ErrorContains(t, err, "timed out before reproducing")
}

// An unmet "sometimes" is not shrunk, because a smaller file would miss the outcome trivially.
// Neither is a failure that does not reproduce.
func TestUnmetSometimesAndUnreproducibleFailureDoNotShrink(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	f := readScenario(t, "explore/exact-permits-refuse-nobody-needlessly.yaml", "expect=[{sometimes: second == 500}]")
	r, err := explore.Run(f, explore.Options{Anywhere: new(0)})
	require.NoError(t, err)
	_, err = shrink.Explore(t.Context(), f, r)
	require.ErrorIs(t, err, shrink.ErrNothing)
	f, err = scenario.Parse("f", []byte(threeStepScenario))
	require.NoError(t, err)
	r, err = fakeRunner(func(*scenario.File, uint64) string { return "one_outcome" })(t.Context(), f, 3)
	require.NoError(t, err)
	_, err = shrink.Run(t.Context(), f, r, nil, fakeRunner(func(*scenario.File, uint64) string { return "" }))
	require.ErrorIs(t, err, shrink.ErrNothing)
}

// Invariant 2: Read returns the file and failure that were written, and validates the header comments.
func TestShrunkFileRoundTrips(t *testing.T) {
	f, err := scenario.Parse("f", []byte(threeStepScenario))
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "small.yaml")
	for _, failure := range []shrink.Failure{
		{Check: "expect a.status == 200", Message: "it is 429", Seed: 7},
		{Check: "settles", Message: "no leader", Schedule: explore.Schedule{"a", "b", "b"}},
	} {
		shrunk := shrink.Shrunk{File: f, Failure: failure}
		require.NoError(t, os.WriteFile(path, shrunk.Text(path), 0o600))
		g, readFailure, err := shrink.Read(path)
		require.NoError(t, err)
		require.True(t, scenario.Equal(f, g))
		require.Equal(t, failure, readFailure)
	}
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	for old, want := range map[string]string{"# check": "must have check", "# schedule": "must have check", "# schedule: ": "schedule: entry 1", "seed": "small.yaml:5"} {
		require.NoError(t, os.WriteFile(path, []byte(strings.Replace(string(text), old, old+"0", 1)), 0o600))
		_, _, err := shrink.Read(path)
		require.ErrorContains(t, err, want)
	}
	_, _, err = shrink.Read(path + "x")
	require.ErrorIs(t, err, os.ErrNotExist)
}

func TestOfExpectationRequiresExpression(t *testing.T) {
	for name, want := range map[string]bool{
		"expect a.status == 200": true,
		"never a.status == 429":  true,
		"expect":                 false, // A step that could not start has the name of its key.
		"never":                  false,
		"breaks settles":         false,
		"settles":                false,
	} {
		require.Equal(t, want, shrink.Failure{Check: name}.OfExpectation(), name)
	}
}
