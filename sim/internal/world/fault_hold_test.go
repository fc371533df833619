package world_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
)

// messageOfCheck joins the messages of the checks with a name.
func messageOfCheck(r *result.Result, name string) (text string) {
	for _, c := range r.Checks {
		if c.Name == name {
			text += c.Message
		}
	}
	return text
}

// The second search is throttled only if the last node, c3, is held.
func TestHoldOnAllNodesHoldsThoseThatItCan(t *testing.T) {
	const (
		warning = "warning: .*left out some nodes: down, and so not held: "
		note    = "note: .*only part of its effect: "
		held    = "delay: wlm.acquired, node: c1, for: 9s, allow_no_effect: true"
	)
	for _, row := range testenv.Sample([]struct {
		name, steps string
		verdict     check.Verdict
		says, row   string
	}{
		{"two are down", "{at: 1s, crash: c1, for: 9s}, {at: 1s, crash: c2}", check.Passed, warning + "c1, c2;", "^until 8s; not on c1, c2$"},
		{"one has left", "{at: 1s, leave: c1}", check.Passed, warning + "c1;", "not on c1$"},
		{"one returns as it ends", "{at: 1s, crash: c1, for: 7s}", check.Passed, warning + "c1;", "not on c1$"},
		{"one has a successor", "{at: 1s, leave: c1}, {at: 3s, join: c1}", check.Passed, "^$", "^until 8s$"},
		{"a new one joins", "{at: 6s, join: c4}", check.Passed, "^$", "^until 8s$"},
		{"one returns", "{at: 1s, crash: c1, for: 5s}", check.Inconclusive, "^node c1 returned at 6s, and is not held", "c1 returned"},
		{"its name returns", "{at: 1s, leave: c1}, {at: 6s, join: c1}", check.Inconclusive, "^node c1 returned at 6s", "c1 returned"},
		{"one returns after its successor", "{at: 1s, crash: c1, for: 6500ms}, {at: 3s, join: c1}, {at: 6s, crash: c1}", check.Inconclusive, "^node c1 returned at 7.5s", "c1 returned"},
		{"one is held", "{at: 1s, " + held + "}", check.Inconclusive, "left out c1: .*already held", "^until 8s; it left out c1"},
		{"drawn, and down", "{at: 1s..2s, crash: c1}", check.Passed, note + "down, and so not held: c1", "not on c1$"},
		{"drawn, and returns", "{at: 1s..2s, crash: c1, for: 5s}", check.Passed, note + ".*c1 returned", "c1 returned"},
		{"drawn, down and held", "{at: 1s..2s, " + held + "}, {at: 1s, crash: c2}", check.Passed, note + ".*c2; it left out c1", "^until 8s; not on c2; it left out c1"},
	}) {
		t.Run(row.name, func(t *testing.T) {
			r := run(t, `
cluster: {managers: 1, data: 1, coordinators: 3}
groups: {g: {node_limit: 1}}
steps: [`+row.steps+`,
  {at: 5s, delay: wlm.acquired, node: all, for: 3s},
  {at: 6s, search: first, group: g, via: c3},
  {at: 7s, search: second, group: g, via: c3, expect: 429}]`)
			require.Equal(t, row.verdict, r.Verdict)

			said := messageOfCheck(r, "delay")
			for _, w := range r.Warnings {
				said += "\nwarning: " + w.Message
			}
			for _, n := range r.Notes {
				said += "\nnote: " + n.Message
			}
			require.Regexp(t, row.says, said)
			if len(r.Drawn) > 0 {
				require.Empty(t, r.Warnings)
			}

			results := map[string]string{}
			for _, step := range r.StepRows {
				results[step.Action] = strings.Join(step.Results, "\n")
			}
			require.Regexp(t, row.row, results["delay wlm.acquired on all"])
		})
	}
}

func TestLeftOutNodeHidesNothingElseAboutAHold(t *testing.T) {
	for _, row := range []struct {
		steps, warning string
		verdict        check.Verdict
	}{
		{"{at: 1s, crash: d1}", "nothing reached this step", check.Passed},
		{"{at: 1s, crash: d1}, {at: 3s, crash: m1, for: 1s}, {at: 10s, search: s}", "the restart of m1 ended it early", check.Passed},
		{"{at: 1s, crash: d1, for: 6s}, {at: 3s, crash: m1, for: 1s}, {at: 10s, search: s}", "the restart of m1 ended it early", check.Inconclusive},
	} {
		r := run(t, "cluster: {managers: 1, data: 1}\nsteps: [{at: 2s, delay: coordinator.merge, node: all, for: 9s}, "+row.steps+"]")
		require.Equal(t, row.verdict, r.Verdict, row.steps)
		require.Len(t, r.Warnings, 2, row.steps)
		require.Contains(t, r.Warnings[0].Message, row.warning)
		require.Contains(t, r.Warnings[1].Message, "not held: d1")
	}
}

func TestRestartAtTheEndOfARunMissesNoHold(t *testing.T) {
	holds(t, run(t, `
cluster: {managers: 1, data: 2}
steps: [{at: 1s, crash: d2}, {at: 2s, delay: coordinator.merge, node: all}, {at: 3s, search: a, expect: took > 30s}]`))
}

func TestNodeThatMissesATestsHoldMakesItInconclusive(t *testing.T) {
	r, err := drive(t, "cluster: {managers: 1, data: 2}", func(c *world.Cluster) {
		for _, step := range []string{"crash: d2, for: 1s", "delay: coordinator.merge, node: all, allow_no_effect: true"} {
			_, err := c.Begin(step)
			require.NoError(t, err)
		}
		time.Sleep(2 * time.Second)
	})
	require.NoError(t, err)
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Contains(t, messageOfCheck(r, "delay"), "node d2 returned")
}
