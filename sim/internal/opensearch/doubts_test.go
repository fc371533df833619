package opensearch

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A second simulation, of a changed file, stands in for the real run.
func TestRealRunIsInconclusiveIfTheMachineMayHaveDecidedIt(t *testing.T) {
	const (
		nodes     = "cluster: {managers: 1, data: 1}\n"
		roomy     = nodes + "groups: {g: {shared_limit: 9}}\n"
		tight     = nodes + "groups: {g: {shared_limit: 2}}\n"
		full      = nodes + "groups: {g: {shared_limit: 1}}\n"
		local     = nodes + "groups: {g: {node_limit: 2}}\n"
		burst     = "load: {l: {group: g, via: m1, burst: 5, from: 2s, takes: 1s}}\n"
		slowOwner = "{at: 1s, link: [m1, d1], latency: 300ms, for: 3s}"
		allServed = "expect: [load.l.served == 5]\n"
		single    = "{at: 2s, search: s, group: g, via: m1}"
		multi     = "{at: 2s, search: s, group: g, via: m1, searches: 2}"
		repeated  = "{at: 3s, every: 3s, times: 2, search: s, group: g, via: m1}"
		pair      = "{at: 8s, search: early, group: g, via: m1, takes: 2s}, {at: 9s, search: late, group: g, via: m1, expect: 200}"
	)
	steps := func(list string) string { return "steps: [" + list + "]\n" }
	idle := machine{stall: 10 * time.Millisecond}

	for _, c := range []struct {
		name, simulated, real string
		machine               machine
		want                  check.Verdict
		says                  string
	}{
		{"the same causes", tight + burst, tight + burst, idle, check.Passed, ""},
		{"a short stall beside a pass", roomy + burst, roomy + burst, machine{199 * time.Millisecond, true}, check.Passed, ""},
		{"a long stall beside a pass", roomy + burst, roomy + burst, machine{stall: time.Second}, check.Inconclusive, "stalled for up to 1s"},
		{"a limit that fills only on real nodes", roomy + burst + allServed, tight + burst + allServed, idle, check.Failed, "served"},
		{
			"a short stall beside a failure", roomy + burst + allServed, tight + burst + allServed,
			machine{stall: 60 * time.Millisecond}, check.Inconclusive, "stalled for up to 60ms",
		},
		{
			"a crowded machine beside a failure", roomy + burst + allServed, tight + burst + allServed,
			machine{wasCrowded: true}, check.Inconclusive, "other processes kept the CPUs busy",
		},
		{
			"a slow owner beside a pass", tight + burst, tight + burst + steps(slowOwner), idle, check.Inconclusive,
			`load "l" got 429s for another cause on real nodes (5 owner unavailable) than in the simulation (3 shared limit)`,
		},
		{
			"a slow owner beside a failure", roomy + burst + allServed, roomy + burst + allServed + steps(slowOwner), idle,
			check.Inconclusive, "than in the simulation (none)",
		},
		{"another limit", tight + burst, local + burst, idle, check.Inconclusive, "(3 node limit)"},
		{"a step", roomy + steps(single), roomy + steps(slowOwner+", "+single), idle, check.Inconclusive, `search "s" got 429s`},
		{"a multi-search", roomy + steps(multi), roomy + steps(slowOwner+", "+multi), idle, check.Inconclusive, `search "s" got 429s`},
		{"an early repetition", roomy + steps(repeated), roomy + steps(slowOwner+", "+repeated), idle, check.Inconclusive, "the searches of repeated steps got 429s"},
		{
			"a full limit beside the expected 429 of another step",
			roomy + steps(slowOwner+", "+single+", "+pair), full + steps(slowOwner+", "+single+", "+pair), idle, check.Failed, "late",
		},
		{
			"a full limit beside the expected 429 of a repeated step",
			roomy + steps(slowOwner+", "+repeated+", "+pair), full + steps(slowOwner+", "+repeated+", "+pair), idle, check.Failed, "late",
		},
		{
			"a full limit beside a 429 that only a simulated step gets",
			roomy + steps(slowOwner+", "+single+", "+pair), full + steps(single+", "+pair), idle, check.Failed, "late",
		},
		{"a cause that only the simulation has", roomy + burst + steps(slowOwner), roomy + burst, idle, check.Passed, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			real := simulate(t, c.real)
			real.Doubt(doubts(simulate(t, c.simulated), real, c.machine, nil)...)
			require.Equal(t, c.want, real.Verdict, real.Summary)
			require.Contains(t, real.Summary, c.says)
		})
	}
}

func TestReportsCreditRealNodesWithNothingOfTheSimulation(t *testing.T) {
	const file = "groups: {g: {}}\nsteps: [{at: 1s, search: s, group: g, expect: 200}]"
	simulated, real := simulate(t, file), simulate(t, file)
	simulated.Notes = []result.Warning{{Message: "d1 did not count one 429"}}
	real.Checks = slices.DeleteFunc(real.Checks, func(c result.Check) bool { return !c.FromScenario() })
	tellApart(simulated, real, "3.10.1")
	require.Equal(t, check.Passed, real.Verdict)

	var text strings.Builder
	require.NoError(t, report.Beside(&text, simulated, real, report.Options{}))
	require.Contains(t, text.String(), "  not checked: invariants (real nodes do not report")
	require.Contains(t, text.String(), "note: in the simulation: d1 did not count one 429")

	for format, want := range map[string][]string{
		"github":   {"note: in the simulation: d1", "1 real run of 1 file: 1 passed", "not checked: invariants in 1 run"},
		"markdown": {"in the simulation: d1", "1 real run of 1 file: 1 passed", "not checked: invariants in 1 run"},
		"junit":    {"real nodes do not report"},
		"json":     {"in the simulation: d1", "real nodes do not report"},
	} {
		text.Reset()
		require.NoError(t, report.Write(&text, format, []*result.Result{simulated, real}, report.Options{}))
		for _, part := range want {
			require.Contains(t, strings.Join(strings.Fields(text.String()), " "), part, format)
		}
	}
}

func simulate(t *testing.T, text string) *result.Result {
	f, err := scenario.Parse("file.yaml", []byte(text))
	require.NoError(t, err)
	r, err := world.Run(f, world.Options{})
	require.NoError(t, err)
	return r
}

func TestWarmUpMeetsEachCauseOfA429ThatTheMachineCanChange(t *testing.T) {
	causes := simulate(t, warmUpText).Searches.Causes
	require.Positive(t, causes.SharedLimit)
	require.Positive(t, causes.FullPool)
}
