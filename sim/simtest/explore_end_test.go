package simtest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// crowded has over a million schedules. Under the profile submitted, one of the first thousand counts a
// rejection on the default group.
const crowded = `
explore:
  node: m1
  actors:
    admin:
      - {put_group: reports, node_limit: 2}
      - {put_group: reports, node_limit: 1}
      - {delete_group: reports}
    alice: [{search: a, group: reports, hold: true}]
    bob:   [{search: b, group: reports, hold: true}]
    carol: [{search: c, group: reports, hold: true}]
  observe: {a: a, b: b, c: c, default: stats.DEFAULT_WORKLOAD_GROUP.total_throttled}
expect:
  - never: default > 0
  - sometimes: c == 500
`

// timedRecorder is a test with a deadline, or without one if that is zero.
type timedRecorder struct {
	recorder
	deadline time.Time
}

func (r *timedRecorder) Deadline() (time.Time, bool) { return r.deadline, !r.deadline.IsZero() }

// exploredUntil explores within a test that has a deadline, and returns its errors.
func exploredUntil(deadline time.Time, o simtest.Exploration) (string, *result.Result) {
	r := &timedRecorder{name: "TestTimed", deadline: deadline}
	res := simtest.Explore(r, o)
	return r.text.String(), res
}

func TestExploreEndsSoonAfterAFailure(t *testing.T) {
	if testing.Short() || testenv.Race() {
		t.Skip("slow")
	}
	o := simtest.Exploration{Scenario: crowded, Profile: "submitted", Failures: t.TempDir(), Shrink: time.Hour}
	text, r := exploredUntil(time.Time{}, o)
	require.Equal(t, check.Failed, r.Verdict)
	require.Less(t, r.Exploration.Schedules, 12_000)
	require.Contains(t, text, "failed: never default > 0")
	require.Contains(t, text, "was inconclusive: sometimes c == 500")
	require.Contains(t, text, "step by step")
	require.Contains(t, text, "the exploration ended about 10,000 schedules after its first failure")
	require.FileExists(t, filepath.Join(o.Failures, "TestTimed.yaml"))
}

func TestExploreEndsAsInconclusiveBeforeTheDeadline(t *testing.T) {
	const cluster = "cluster: {managers: 1, data: 1}\nexplore: {actors: {one: [{search: one}]}}"
	rows := []struct {
		name string
		o    simtest.Exploration
		left time.Duration
		want string
	}{
		{"it nears during the exploration", simtest.Exploration{Scenario: crowded, Profile: "reviewed"}, 1200 * time.Millisecond,
			`stopped after [\d,]+ schedules?`},
		{"an earlier exploration has used the time", simtest.Exploration{Scenario: crowded}, 0, `stopped after 1 schedule`},
		{"a whole cluster", simtest.Exploration{Scenario: cluster}, 0, `1 schedule sampled`},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			row.o.Failures = filepath.Join(t.TempDir(), "failures")
			text, r := exploredUntil(time.Now().Add(row.left), row.o)
			require.Equal(t, check.Inconclusive, r.Verdict)
			require.Regexp(t, "^simtest: the exploration was inconclusive\n\texplored: "+row.want, text)
			require.Contains(t, text, "go test was about to time out")
			require.NotContains(t, text, "failed")
			require.NoDirExists(t, row.o.Failures)
		})
	}
}

func TestUnfinishedExploreNamesItsCompleteBound(t *testing.T) {
	const missing = `
explore: {node: m1, actors: {one: [{search: one}], two: [{search: two}]}}
expect: [sometimes: one == 500]
`
	text, _ := exploredUntil(time.Time{}, simtest.Exploration{Scenario: missing, Schedules: 3, Failures: t.TempDir()})
	require.Contains(t, text, "bound not covered, but complete without preemptions")
	require.Contains(t, text, "set Preemptions: new(0) to explore only up to the bound that this run completed")
}

// The Until of explore.Options would drop the steps of a passing exploration.
func TestExploreBeforeADistantDeadlineIsUnchanged(t *testing.T) {
	text, r := exploredUntil(time.Now().Add(time.Hour), simtest.Exploration{
		File: "../../scenarios/3.10/the-first-limit-is-late.yaml", Preemptions: new(1), Failures: t.TempDir(),
	})
	require.Empty(t, text)
	require.True(t, r.Exploration.Complete)
	for _, outcome := range r.Exploration.Outcomes {
		require.NotEmpty(t, outcome.Steps)
	}
}

func TestExploreAtTheDeadlineKeepsItsFailureAndFailFile(t *testing.T) {
	const alwaysFails = `
explore: {node: m1, actors: {one: [{search: one}], two: [{search: two}]}}
expect: [never: one == 200]
`
	o := simtest.Exploration{Scenario: alwaysFails, Failures: t.TempDir()}
	path := filepath.Join(o.Failures, "TestTimed.yaml")
	text, r := exploredUntil(time.Now(), o)
	require.Equal(t, check.Failed, r.Verdict)
	require.Contains(t, text, "step by step")
	require.Contains(t, text, "No time was left to shrink the scenario, so it is saved unchanged in "+path)

	text, _ = exploredUntil(time.Now(), o)
	require.Contains(t, text, "An earlier run of the test saved this failure in "+path)

	// The saved failure no longer shows in its schedule, and there is no time for the others.
	saved, err := os.ReadFile(path)
	require.NoError(t, err)
	other := strings.Replace(string(saved), "# check: never one == 200", "# check: permits_return", 1)
	other = strings.ReplaceAll(other, "one == 200", "one == 500")
	require.NoError(t, os.WriteFile(path, []byte(other), 0o600))
	text, r = exploredUntil(time.Now(), o)
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Contains(t, text, "simtest: the exploration was inconclusive\n\texplored: 1 schedule")
	require.Contains(t, text, "while exploring the failure that an earlier run saved in "+path+", go test was about to time out")
	require.FileExists(t, path)
}

func TestExploreAtTheDeadlineKeepsAnExpectedFailureThatFailsTheTest(t *testing.T) {
	text, _ := exploredUntil(time.Now(), simtest.Exploration{
		Scenario: "explore: {node: m1, actors: {one: [{search: one}], two: [{search: two}]}}\nexpect: [fails: one == 500]",
		Failures: t.TempDir(), FailOnExpectedFailure: true,
	})
	require.Contains(t, text, "simtest: the exploration had an expected failure, which fails the test because FailOnExpectedFailure is set")
	require.Contains(t, text, "replay: WLMSIM_SCHEDULE='")
}

func TestOnlyAFirstLimitIsCalledLate(t *testing.T) {
	const late = "a node enforces no limit until its cluster state listener has seen that some group has one"
	rows := []struct {
		name, admin string
		isLate      bool
	}{
		{"the only limited group is deleted", "{delete_group: g}", false},
		{"it is created again", "{delete_group: g}, {put_group: g, node_limit: 1}", true},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			r, _ := exploredBy(simtest.Exploration{Failures: t.TempDir(), Preemptions: new(1), Anywhere: new(0), Scenario: `
groups: {g: {node_limit: 1}}
explore: {node: m1, actors: {admin: [` + row.admin + `], alice: [{search: a, group: g}]}}`})
			require.Empty(t, r.text.String())
			require.Equal(t, row.isLate, strings.Contains(r.log.String(), late), r.log.String())
		})
	}
}
