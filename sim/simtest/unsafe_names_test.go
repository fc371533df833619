package simtest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/simtest"
)

// GitHub Actions executes a line of a log that begins with ::, and a terminal acts on an escape sequence.
func TestLogShowsAGroupsNameAsText(t *testing.T) {
	const name = "g\n::error::x\x1b[2J\r##[error]"
	t.Setenv(simtest.SeedVariable, "")
	named := func(text string) string { return strings.ReplaceAll(text, "NAME", fmt.Sprintf("%q", name)) }
	const setup = instantNode + "groups: {NAME: {node_limit: 1}}\n"
	steps := named(setup + "steps: [{at: 1s, search: a, group: NAME, takes: 3s}, {at: 2s, search: b, group: NAME}]\n")
	inRun := func(f func(*simtest.Cluster)) func(simtest.TB) {
		return func(t simtest.TB) { simtest.Run(t, simtest.Options{Scenario: named(setup)}, f) }
	}

	for _, row := range []struct {
		name string
		test func(simtest.TB)
	}{
		{"Compare", func(t simtest.TB) { simtest.Compare(t, withLimiter(steps, newWaiting), 1, nil) }},
		{"failed run", func(t simtest.TB) {
			simtest.Run(t, simtest.Options{Scenario: steps + "expect: [b.error.reason == '']"}, nil)
		}},
		{"failed exploration", func(tb simtest.TB) {
			race := "explore: {node: m1, actors: {a: [{search: a, group: NAME}], b: [{search: b, group: NAME}]}}\nexpect: [b == 200]"
			simtest.Explore(tb, simtest.Exploration{Scenario: named(setup + race), Failures: t.TempDir()})
		}},
		{"unknown group", func(t simtest.TB) {
			simtest.Run(t, simtest.Options{Scenario: named(instantNode + "steps: [{at: 1s, search: a, group: NAME}]")}, nil)
		}},
		{"invalid scenario", func(t simtest.TB) {
			simtest.Run(t, simtest.Options{Scenario: named("groups: {NAME: {node_limit: many}}")}, nil)
		}},
		{"invalid update", inRun(func(c *simtest.Cluster) { c.PutGroup("m1", simtest.Group{Name: name, NodeLimit: 1, By: name}) })},
		{"unknown node", inRun(func(c *simtest.Cluster) { c.Search(simtest.Search{Group: name, Via: name}) })},
		{"throttled search", inRun(func(c *simtest.Cluster) {
			c.Search(simtest.Search{Group: name, Takes: slow.Takes}).AwaitRunning()
			c.Search(simtest.Search{Group: name, Takes: slow.Takes}).AwaitRunning()
		})},
	} {
		t.Run(row.name, func(t *testing.T) {
			r, done := &recorder{name: "TestNames"}, make(chan struct{})
			go func() {
				defer close(done)
				row.test(r)
			}()
			<-done
			log := r.text.String() + r.log.String()
			require.Contains(t, log, ":error::x", "the name is still shown")
			require.NotRegexp(t, `(?m)^\s*::|##\[|[\x1b\r]`, log)
		})
	}
}
