package simtest_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

const twoActors = "actors: {x: [{search: a}], y: [{search: b}]}"

func TestExploreLogsWhatItIgnores(t *testing.T) {
	testenv.Slow(t)
	const whole = small + "explore: {" + twoActors + "}"
	logOf := func(o simtest.Exploration) string {
		o.Schedules, o.FailOnWarning, o.Failures = 4, true, t.TempDir()
		r, _ := exploredBy(o)
		require.Empty(t, r.text.String())
		return r.log.String()
	}

	t.Setenv(simtest.SeedVariable, "")
	require.NotContains(t, logOf(simtest.Exploration{Scenario: whole, Set: []string{"seed=7"}}), "ignored")
	require.NotContains(t, logOf(simtest.Exploration{Scenario: "explore: {node: m1, " + twoActors + "}", Preemptions: new(0)}), "ignored")
	require.Contains(t, logOf(simtest.Exploration{Scenario: whole, Preemptions: new(5)}), "Preemptions and Anywhere are ignored")
	require.Contains(t, logOf(simtest.Exploration{Scenario: whole, Anywhere: new(1)}), "Preemptions and Anywhere are ignored")

	const version1 = `version: 1
name: both
steps: [{at: 1s, search: {id: c}}]
explore: {node: m1, observe: {a: a.status}, actors: {x: [{search: {id: a}}], y: [{search: {id: b}}]}}`
	r, _ := exploredBy(simtest.Exploration{Scenario: version1, Preemptions: new(0)})
	require.Contains(t, r.log.String(), "steps and loads are ignored by Explore", r.text.String())

	t.Setenv(simtest.SeedVariable, "7")
	require.Contains(t, logOf(simtest.Exploration{Scenario: whole}), "WLMSIM_SEED is ignored by Explore")
}

func TestLiveLogsThatItIgnoresTheProfilesExpectations(t *testing.T) {
	testenv.Slow(t)
	r := &recorder{}
	simtest.Live(logged{t, r}, simtest.Options{
		Profile: "submitted", FailOnWarning: true, Scenario: small + "under: {submitted: [state.m1.version == 0]}",
	})
	require.Contains(t, r.log.String(), "under.submitted is ignored by Live")
}
