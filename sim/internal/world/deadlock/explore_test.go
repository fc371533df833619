package deadlock_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/preempt/sync"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// These tests are not in package explore, whose tests must leave no goroutine behind.

func explored(t *testing.T, text string, o explore.Options) *result.Result {
	t.Helper()
	f, err := scenario.Parse("x.yaml", []byte(text))
	require.NoError(t, err)
	r, err := explore.Run(f, o)
	require.NoError(t, err)
	return r
}

// Only schedules in which one search is throttled reach the hook.
func TestExplorationFailsWithTheScheduleOfItsDeadlock(t *testing.T) {
	testenv.Slow(t)
	const race = "groups: {g: {node_limit: 1}}\nexplore:\n  actors: {a: [{search: a, group: g, via: m1}], b: [{search: b, group: g, via: m1}]}\n"
	const node, whole = race + "  node: m1", race + "cluster: {managers: 1, data: 1}"
	relock := func() {
		var m sync.Mutex
		m.Lock()
		m.Lock()
	}
	send := func() { make(chan int) <- 1 }
	for name, c := range map[string]struct {
		file, want string
		block      func()
	}{
		"mutex":            {node, `waiting for a mutex: \S+ at \S*explore_test.go:\d+, locked by \S+ at \S*explore_test.go:\d+`, relock},
		"channel":          {node, `thread . waits forever\nwaiting in chan send: \S+ at \S*explore_test.go:\d+$`, send},
		"leak":             {node, `nothing is left to wake them\nwaiting in chan send: `, func() { go send() }},
		"cluster, mutex":   {whole, `waiting for a mutex: `, relock},
		"cluster, channel": {whole, `waiting in chan send: \S+ at \S*explore_test.go:\d+`, send},
	} {
		t.Run(name, func(t *testing.T) {
			o := explore.Options{Reached: func(step probe.Step) {
				if step == probe.Rejected {
					c.block()
				}
			}}
			deadlockOf := func(r *result.Result) result.Check {
				require.Equal(t, check.Failed, r.Verdict, r.Summary)
				for _, c := range r.Checks {
					require.NotEqual(t, check.Passed, c.Verdict, "the deadlock ended the exploration before it had decided %s", c.Name)
				}
				return r.Checks[slices.IndexFunc(r.Checks, func(c result.Check) bool { return c.Name == "deadlock" })]
			}
			found := deadlockOf(explored(t, c.file, o))
			require.Regexp(t, c.want, found.Message)
			require.NotEmpty(t, found.Schedule)
			if c.file == whole {
				return // its schedules replay only in the deterministic build
			}
			require.NotEmpty(t, found.Steps)
			var err error
			o.Schedule, err = explore.ParseSchedule(found.Schedule)
			require.NoError(t, err)
			require.Equal(t, found.Message, deadlockOf(explored(t, c.file, o)).Message)
		})
	}
}

func TestSlowSearchIsNoDeadlock(t *testing.T) {
	r := explored(t, "cluster: {managers: 1, data: 1}\nexplore:\n  actors: {a: [{search: a, takes: 4m}], b: [{search: b}]}", explore.Options{Schedules: 1})
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Contains(t, r.Summary, "thread a waited for over")
}
