package simtest_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/simtest"
)

// logged is a test whose log goes to a recorder.
type logged struct {
	*testing.T
	to *recorder
}

func (l logged) Logf(format string, args ...any) { l.to.Logf(format, args...) }

func TestScenarioWarningsAreLogged(t *testing.T) {
	const text = small + "groups: {g: {node_limit: 1}}\nrules: {r: {group: g, indices: [app-*-prod]}}\n"
	const race = "explore: {node: m1, actors: {a: [{search: a}], b: [{get_groups: b}]}}"
	for name, start := range map[string]func(logged){
		"Run":     func(t logged) { simtest.Run(t, simtest.Options{Scenario: text}, func(*simtest.Cluster) {}) },
		"Live":    func(t logged) { simtest.Live(t, simtest.Options{Scenario: text}) },
		"Explore": func(t logged) { simtest.Explore(t, simtest.Exploration{Scenario: text + race, Schedules: 1}) },
	} {
		t.Run(name, func(t *testing.T) {
			var r recorder
			start(logged{t, &r})
			require.Regexp(t, `^simtest: scenario:3:\d+: warning: .*OpenSearch would reject`, r.log.String())
		})
	}
}

func TestRuleStepKeepsTheListThatItOmits(t *testing.T) {
	simtest.Run(t, simtest.Options{Scenario: small + `
users: {bob: [ops], carol: [dev]}
groups: {g: {node_limit: 3}}
rules: {r: {group: g, users: [alice], roles: [ops]}}
steps:
  - {at: 1s, put_rule: r, group: g, roles: [dev], expect: 200}
  - {at: 7s, search: a, user: alice, expect: permit}
  - {at: 7s, search: b, user: bob, expect: not permit}
  - {at: 7s, search: c, user: carol, expect: permit}
`}, func(*simtest.Cluster) {})
}
