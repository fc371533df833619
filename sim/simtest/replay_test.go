package simtest_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// fullRecorder also has the optional methods of a *testing.T.
type fullRecorder struct {
	recorder
	cleanups []func()
}

func (r *fullRecorder) Failed() bool     { return r.text.Len() > 0 }
func (r *fullRecorder) Cleanup(f func()) { r.cleanups = append(r.cleanups, f) }

// end ends the test, and returns all of its output.
func (r *fullRecorder) end() string {
	for _, f := range r.cleanups {
		f()
	}
	return r.text.String() + r.log.String()
}

func TestEveryFailureOfARunHasItsSeedOnce(t *testing.T) {
	run := func(t simtest.TB, f func(*simtest.Cluster)) {
		simtest.Run(t, simtest.Options{Scenario: small, Seed: 41, FailOnWarning: true}, f)
	}
	idle := func(*simtest.Cluster) {}
	for name, test := range map[string]func(simtest.TB){
		"Expect":        func(t simtest.TB) { run(t, func(c *simtest.Cluster) { c.Expect("1 == 2", "1 == 3") }) },
		"warning":       func(t simtest.TB) { run(t, func(c *simtest.Cluster) { c.Group("typo") }) },
		"Errorf":        func(t simtest.TB) { run(t, func(*simtest.Cluster) { t.Errorf("wrong") }) },
		"Errorf after":  func(t simtest.TB) { run(t, idle); t.Errorf("wrong") },
		"second Errorf": func(t simtest.TB) { t.Errorf("wrong"); run(t, func(*simtest.Cluster) { t.Errorf("again") }) },
		"also a check": func(t simtest.TB) {
			run(t, func(c *simtest.Cluster) { c.Stats("m1", "typo"); t.Errorf("wrong") })
		},
	} {
		r := &fullRecorder{}
		test(r)
		out := r.end()
		require.Equal(t, 1, strings.Count(out, "replay with the same random seed: WLMSIM_SEED=41 go test"), "%s:\n%s", name, out)
	}

	passing := &fullRecorder{}
	run(passing, idle)
	require.Empty(t, passing.end())

	r := &recorder{}
	withoutLog := struct{ simtest.TB }{r}
	run(withoutLog, func(c *simtest.Cluster) { c.Expect("1 == 2") })
	require.Contains(t, r.text.String(), "WLMSIM_SEED=41")
}

func TestFailureAfterAnExplorationHasItsReplay(t *testing.T) {
	r := &fullRecorder{}
	simtest.Explore(r, simtest.Exploration{Scenario: "explore: {node: m1, actors: {one: [{search: one}]}}"})
	r.Errorf("wrong")
	require.Contains(t, r.end(), "replay: go test -count=1")
}

func TestPassedExplorationGetsNoReplayForALaterFailure(t *testing.T) {
	r := &fullRecorder{}
	simtest.Explore(r, simtest.Exploration{Scenario: "explore: {node: m1, actors: {one: [{search: one}]}}"})
	simtest.Run(r, simtest.Options{Scenario: small, Seed: 7}, func(*simtest.Cluster) { r.Errorf("wrong") })
	out := r.end()
	require.Contains(t, out, "seed: WLMSIM_SEED=7")
	require.NotContains(t, out, "replay: go test")
}

func TestLoopOverSeedsReplaysOnlyThoseThatFail(t *testing.T) {
	testenv.Slow(t)
	errorf := func(t simtest.TB, _ *simtest.Cluster) { t.Errorf("wrong") }
	for _, row := range []struct {
		name     string
		failing  []string
		fail     func(simtest.TB, *simtest.Cluster)
		afterRun bool
	}{
		{"Fatal", []string{"3"}, func(t simtest.TB, _ *simtest.Cluster) { t.Errorf("wrong"); t.FailNow() }, false},
		{"panic", []string{"3"}, func(simtest.TB, *simtest.Cluster) { panic("wrong") }, false},
		{"Errorf", []string{"2"}, errorf, false},
		{"Expect", []string{"1", "3"}, func(_ simtest.TB, c *simtest.Cluster) { c.Expect("1 == 2") }, false},
		{"verdict", []string{"2", "3"}, func(_ simtest.TB, c *simtest.Cluster) { c.Stats("m1", "typo") }, false},
		{"between runs", []string{"2"}, errorf, true},
		{"after the last run", []string{"4"}, errorf, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := &fullRecorder{}
			returns(func() {
				for seed := uint64(1); seed <= 4; seed++ {
					fails := slices.Contains(row.failing, fmt.Sprint(seed))
					simtest.Run(r, simtest.Options{Scenario: small, Seed: seed}, func(c *simtest.Cluster) {
						if fails && !row.afterRun {
							row.fail(r, c)
						}
					})
					if fails && row.afterRun {
						row.fail(r, nil)
					}
				}
			})

			out := r.end()
			var replayed []string
			for _, match := range regexp.MustCompile(`same random seed: WLMSIM_SEED=(\d+)`).FindAllStringSubmatch(out, -1) {
				replayed = append(replayed, match[1])
			}
			require.Equal(t, row.failing, replayed, out)
			require.LessOrEqual(t, strings.Count(out, "use a subtest"), 1, out)
		})
	}
}

func TestSecondErrorInALoopIsFollowedByItsSeed(t *testing.T) {
	r := &fullRecorder{}
	for _, seed := range []uint64{7, 8} {
		simtest.Run(r, simtest.Options{Scenario: small, Seed: seed}, func(*simtest.Cluster) { r.Errorf("wrong") })
	}
	require.Contains(t, r.end(), "end of the run with Seed: 8")
}

func TestFailureAfterALoopMentionsTheEarlierRuns(t *testing.T) {
	r := &fullRecorder{}
	for _, seed := range []uint64{7, 8} {
		simtest.Run(r, simtest.Options{Scenario: small, Seed: seed}, func(*simtest.Cluster) {})
	}
	r.Errorf("wrong")
	require.Contains(t, r.end(), "this was run 2 of the test")
}
