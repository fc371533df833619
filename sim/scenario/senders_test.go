package scenario_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestWarningsAboutWhatMatchesNothing(t *testing.T) {
	const head = "users: {alice: [analyst]}\ngroups: {g: {node_limit: 1}}\nrules: {r: {group: g, roles: [analyst], indices: [lo*]}}\n"
	for searches, want := range map[string]string{
		"": "^$",
		"load: {a: {user: alice, index: logs, burst: 1}}":        "^$",
		"steps: [{at: 0s, search: s, user: alice, index: logs}]": "^$",
		"load: {a: {user: alcie, index: logs, burst: 1}}":        `rule "r" of group "g" matches no search`,
		"load: {a: {user: alice, burst: 1}}":                     `rule "r" of group "g" matches no search`,
		"load: {a: {user: alice, index: logs-*, burst: 1}}":      `pattern "logs-\*" matches no index`,
	} {
		require.Regexp(t, want, parse(t, head+searches).Warnings().Error(), searches)
	}
}

func TestEveryBesideRateWarns(t *testing.T) {
	require.ErrorContains(t, parse(t, "load: {a: {burst: 2, rate: 1/s, every: 1s, for: 5s}}").Warnings(), "load.a.every is ignored")
	require.Empty(t, parse(t, "load: {a: {burst: 2, every: 1s, for: 5s}}").Warnings())
}

func TestAliasesNeedDeclaredIndices(t *testing.T) {
	for aliases, want := range map[string]string{"{a: [lgos]}": "unknown index", "{a: []}": "at least one index", "{logs: [logs]}": "same name"} {
		_, err := scenario.Parse("f.yaml", []byte("cluster: {aliases: "+aliases+"}"))
		require.ErrorContains(t, err, want)
	}
}
