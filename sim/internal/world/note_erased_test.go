package world_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestNoteOnAShardThatWasOnALostDisk(t *testing.T) {
	const (
		d1Lost = "{at: 1s, crash: d1, disk: lost, for: 3s}, "
		search = "{at: 40s, search: s, via: m1, index: "
	)
	for _, row := range []struct {
		name, steps string
		want        bool
	}{
		{"the only copy", d1Lost + search + "single}", true},
		{"both copies at once", d1Lost + "{at: 2s, crash: d2, disk: lost, for: 3s}, " + search + "replicated}", true},
		{"a replica is left", d1Lost + search + "replicated}", false},
		{"one copy after the other", d1Lost + "{at: 20s, crash: d2, disk: lost, for: 3s}, " + search + "replicated}", false},
		{"the disk is kept", "{at: 1s, crash: d1, for: 3s}, " + search + "single}", false},
		{"the node is still down", "{at: 1s, crash: d1, disk: lost, for: 1m}, " + search + "single}", false},
		{"a new index of that name", d1Lost + "{at: 20s, delete_index: single}, {at: 25s, create_index: single}, " + search + "single}", false},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := run(t, "cluster: {managers: 1, data: 2, indices: {single: {shards: 2}, replicated: {replicas: 1}}}\nsteps: ["+row.steps+"]")
			noted := slices.ContainsFunc(r.Notes, func(n result.Warning) bool { return strings.Contains(n.Message, "on a lost disk") })
			require.Equal(t, row.want, noted, "%v", r.Notes)
		})
	}
}

func TestExpectationOnSearchesOfALostShardIsInconclusive(t *testing.T) {
	const file = `
cluster: {managers: 1, data: 2, indices: {logs: {shards: 2}}}
load: {web: {via: d1, every: 1s, from: 10s, for: 5s}}
steps:
  - {at: 1s, crash: d2, for: 2s, disk: lost}
`
	for _, row := range []struct {
		name, rest string
		want       check.Verdict
	}{
		{"what only wlmsim meets", "expect: [load.web.partial == 0]", check.Inconclusive},
		{"what only OpenSearch meets", "expect: [load.web.partial == 5]", check.Inconclusive},
		{"a watched condition", "expect: [never: load.web.served - load.web.partial > 2]", check.Inconclusive},
		{"a counter", "expect: [stats.DEFAULT_WORKLOAD_GROUP.total_completions > 0]", check.Inconclusive},
		{"a step's own expectation", "  - {at: 12s, search: s, via: d1, expect: 503}", check.Inconclusive},
		{"a response", "  - {at: 12s, search: s, via: d1}\nexpect: [s == 200]", check.Inconclusive},
		{"a pass before the loss", "  - {at: 0s, search: s, via: d1, expect: 200}", check.Inconclusive},
		{"a failure before the loss", "  - {at: 0s, search: s, via: d1, expect: 429}", check.Failed},
		{"no expectation", "", check.Passed},
		{"a write and the members", "  - {at: 12s, put_group: g, expect: 200}\nexpect: [state.m1.members == 3]", check.Passed},
		{"a generated test", "generated: true\nexpect: [load.web.partial == 0]", check.Passed},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := run(t, file+row.rest)
			require.Equal(t, row.want, r.Verdict, r.Summary)
		})
	}
}
