package simtest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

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
		require.Equal(t, 1, strings.Count(out, "seed 41; replay: WLMSIM_SEED=41 go test"), "%s:\n%s", name, out)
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
