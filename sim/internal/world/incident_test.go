package world_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
)

func requirePassed(t *testing.T, text string) *result.Result {
	t.Helper()
	r := run(t, text)
	require.Equal(t, check.Passed, r.Verdict, "%s\n%s", r.Summary, text)
	require.Empty(t, r.Warnings, text)
	return r
}

func TestASearchCountsWhenItIsSent(t *testing.T) {
	testenv.Slow(t)
	for _, c := range []struct{ load, at, expect string }{
		{"burst: 5, every: 4s, for: 8s, takes: 1s", "3s", "load.a.sent == 5 and load.a.throttled_share == 60% and load.a.in_flight == 0"},
		{"burst: 5, every: 4s, for: 8s, takes: 1s", "4500ms", "load.a.sent == 10 and load.a.in_flight == 2 and load.a.from(4s).in_flight == 2"},
		{"every: 1s, for: 8s", "2500ms", "load.a.sent == 3 and load.a.from(2s).sent == 1 and load.a.from(3s).sent == 0"},
		{"every: 1s, for: 8s, searches: 2", "2500ms", "load.a.sent == 6"},
		{"clients: 2, think: 5s, for: 8s", "3s", "load.a.sent == 2 and load.a.in_flight == 0"},
		// This search is still on its way to the node.
		{"burst: 1, from: 1s", "1000100us", "load.a.sent == 1 and load.a.in_flight == 1"},
	} {
		requirePassed(t, fmt.Sprintf("groups: {g: {node_limit: 2}}\nload: {a: {group: g, via: d1, %s}}\nsteps: [{at: %s, expect: %q}]", c.load, c.at, c.expect))
	}
}

func TestEach429HasTheCauseThatDecidedIt(t *testing.T) {
	const (
		small   = "cluster: {managers: 1, data: 1, coordinators: 1}\n"
		cutOff  = "\nsteps: [{at: 1s, link: [c1, rest], loss: 1, for: 2s}]"
		hogging = "cluster: {managers: 1, data: 1, coordinators: 1, processors: 1, indices: {logs: {cpu: 1}}}\n"
	)
	for _, c := range []struct {
		file, load string
		want       result.Causes
	}{
		{small + "groups: {g: {node_limit: 2}}", "", result.Causes{NodeLimit: 4}},
		{small + "groups: {g: {node_limit: 2, shared_limit: 1}}", "", result.Causes{SharedLimit: 3}},
		{small + "groups: {g: {node_limit: 2, shared_limit: 9}}" + cutOff, "", result.Causes{OwnerUnavailable: 4}},
		{"cluster: {managers: 1, data: 1, workers: 1, queue: 1}\ngroups: {g: {}}", "via: m1, size: 0,", result.Causes{FullPool: 4}},
	} {
		// The simulation calls a node directly for a search, and reads its response for a multi-search.
		for _, form := range []string{"burst: 6", "burst: 6, searches: 1"} {
			text := fmt.Sprintf("%s\nload: {a: {group: g, %s takes: 1s, from: 1100ms, %s}}", c.file, c.load, form)
			r := run(t, text)
			require.Equal(t, c.want, r.Loads["a"].Causes, text)
			require.Equal(t, c.want, r.Timeline.Periods[len(r.Timeline.Periods)-1].Searches.Causes, text)
		}
	}
	r := run(t, hogging+"groups: {g: {resource_limits: {cpu: 0.1}}}\nload: {a: {group: g, every: 200ms, for: 10s, takes: 3s}}")
	require.Positive(t, r.Searches.Rejected)
	require.Equal(t, result.Causes{ResourceLimit: r.Searches.Rejected}, r.Searches.Causes)

	r = run(t, small+"groups: {g: {shared_limit: 1}}\nsteps: [{at: 1s, search: a, group: g, takes: 1s}, {at: 1500ms, search: b, group: g}]")
	require.Equal(t, result.Causes{SharedLimit: 1}, r.Searches.Causes)
}

func TestAPeriodStartsWhereALoadStartsOrEnds(t *testing.T) {
	testenv.Slow(t)
	const base = "load:\n  a: {every: 1s, for: 9s}\n"
	for other, want := range map[string][]string{
		"  b: {every: 1s, from: 2s, for: 3s}":     {"0 start: 2+0", "2 load \"b\" starts: 6+0", "5 load \"b\" ends: 4+0"},
		"  b: {burst: 4, from: 3s}":               {"0 start: 3+0", "3 load \"b\" starts: 10+0"},
		"  b: {every: 1s, from: 6s, for: 6s}":     {"0 start: 6+0", "6 load \"b\" starts: 6+0", "9 load \"a\" ends: 3+0"},
		"  b: {ramp: [{to: 0/s, for: 4s}]}":       {`0 load "b": 0/s: 4+0`, "4 load \"b\" ends: 5+0"},
		"  b: {every: 1s, from: 9s, for: 1500ms}": {"0 start: 9+0", "9 load \"a\" ends; load \"b\" starts: 2+0"},
	} {
		require.Equal(t, want, periodsOf(run(t, base+other)), other)
	}
}

func TestAMergedPeriodSaysSoAndNamesItsHighestRate(t *testing.T) {
	testenv.Slow(t)
	stages, loads := "", ""
	for i := range 10 {
		stages += "{to: 1/s, for: 2s}, {to: 30/s, for: 500ms}, {to: 1/s, for: 500ms}, "
		loads += fmt.Sprintf(", s%d: {rate: 30/s, from: %ds, for: 1s}", i, 2+3*i)
	}
	for _, text := range []string{"load: {a: {rate: 1/s, ramp: [" + stages + "]}}", "load: {a: {rate: 1/s, for: 31s}" + loads + "}"} {
		merged := 0
		for _, p := range run(t, text).Timeline.Periods {
			// In both files the rate is low for 2s and then high for 1s, so a longer period has both.
			if p.To-p.From > 2.5 {
				require.Regexp(t, `^several periods merged: .*up to 30/s`, p.Description, text)
				merged++
			}
		}
		require.Positive(t, merged, text)
	}
}

func TestARepeatedFaultHasOneIDForAllOccurrences(t *testing.T) {
	r := requirePassed(t, `cluster: {coordinators: 1, indices: {logs: {shards: 3}}}
load: {a: {every: 500ms, from: 250ms, for: 20s}}
steps:
  - {at: 2s, link: [d2, rest], latency: 9ms, for: 1s, every: 5s, times: 3, id: slow}
  - {after: slow, expect: load.a.sent == 26}
  - {at: 1s, fail: counts, node: all, every: 4s, times: 2, id: open, allow_no_effect: true}
  - {at: 3s, end: open, every: 4s, times: 2}
expect:
  - load.a.during(slow).sent == 6
  - load.a.during(open).sent == 8
  - load.a.during(open).during(slow).sent == 2`)
	require.Empty(t, r.Notes)
}

func TestACounterOfANodeThatCoordinatedNothingGetsANote(t *testing.T) {
	testenv.Slow(t)
	const base = "cluster: {coordinators: 2}\ngroups: {g: {node_limit: 1}, h: {}}\nload: {a: {group: g, via: c1, burst: 3}, b: {group: h, via: c2, burst: 1}}\n"
	for tail, want := range map[string]string{
		"expect: [stats.d1.g.total_throttled == 0]":                              "d1 coordinated no search of group \"g\", so stats.d1.g.total_throttled had nothing to count; the searches went to c1",
		"expect: [permits.c2.g.peak < 2]":                                        "c2 coordinated no search of group \"g\", so permits.c2.g.peak had nothing to count; the searches went to c1",
		"steps: [{at: 1s, expect: outcomes.m1.failed == 0}]":                     "m1 coordinated no search, so outcomes.m1.failed had nothing to count; the searches went to c1, c2",
		"steps: [{at: 1s, get_stats: g, via: c2, expect: total_throttled == 0}]": "c2 coordinated no search of group \"g\", so stats.c2.g.total_throttled had nothing to count; the searches went to c1",

		"expect: [stats.c1.g.total_throttled >= 0, stats.g.total_throttled >= 0, outcomes.c2.failed == 0]": "",
		"expect: [stats.d1.g.total_completions > 0, permits.d1.g.shared == 0, state.d1.members > 0]":       "",
	} {
		r := requirePassed(t, base+tail)
		if want == "" {
			require.Empty(t, r.Notes, tail)
		} else {
			require.Equal(t, []result.Warning{{Line: 4, Message: want}}, r.Notes, tail)
		}
		require.Equal(t, []string{"c1"}, r.LoadDetails[0].Coordinators)
	}
}

func TestAKeptRunRecordsWhenALimitEnds(t *testing.T) {
	for _, step := range []string{"put_group: g, node_limit: none", "delete_group: g", "put_settings: {wlm.workload_group.mode: disabled}"} {
		r := run(t, "groups: {g: {node_limit: 2}}\nsteps: [{at: 1s, "+step+"}]", func(o *world.Options) { o.Keep = 1000 })
		limits := r.Timeline.Limits
		require.Len(t, limits, 2, step)
		require.Equal(t, []string{"g: 2 per node", "g: no limit"}, []string{limits[0].String(), limits[1].String()}, step)
		require.Less(t, limits[0].Version, limits[1].Version, step)
	}
}

func TestNodeLevelTextHasACause(t *testing.T) {
	const searches = `
load: {a: {group: g, via: d1, burst: 5, takes: 1s, searches: 1}}
steps: [{at: 500ms, search: s, group: g, via: d1}]`
	r := run(t, "switches: {rejection_text: node_level}\ngroups: {g: {node_limit: 1, shared_limit: 1}}"+searches)
	require.Equal(t, result.Causes{SharedLimit: 4}, r.Searches.Causes)

	// This profile has that message too, but no shared limits.
	r = run(t, "profile: submitted\ngroups: {g: {node_limit: 1}}"+searches)
	require.Equal(t, result.Causes{NodeLimit: 5}, r.Searches.Causes)
}

func TestTheNoteOnFailedIsOnlyForTheLoadThatIsRead(t *testing.T) {
	const base = `cluster: {managers: 1, data: 1, workers: 1, queue: 1}
load: {a: {via: m1, burst: 6, takes: 1s, size: 0}, b: {via: m1, burst: 1, from: 5s}}
steps: [{at: 9s, search: s}]
`
	for expression, noted := range map[string]bool{
		"load.a.failed == 4":                        true,
		"load.a.from(0s).until(1s).failed == 4":     true,
		"any([load.b, load.a], .failed == 4)":       true,
		"let l = load.a; l.failed == 4":             true,
		"load.b.failed == 0":                        false,
		"load.b.from(1s).failed == 0":               false,
		"s.shards.failed == 0 and load.a.sent == 6": false,
		"outcomes.m1.failed >= 0":                   false,
	} {
		r := requirePassed(t, base+fmt.Sprintf("expect: [%q]", expression))
		if !noted {
			require.Empty(t, r.Notes, expression)
			continue
		}
		require.Len(t, r.Notes, 1, expression)
		require.Equal(t, 4, r.Notes[0].Line, expression)
	}
}

// everySecond returns the loads of a file in which one sends for 30s, and n others start a second apart.
func everySecond(n int) string {
	text := "cluster: {managers: 1, data: 1}\nload:\n  a: {every: 1s, for: 30s}\n"
	for i := range n {
		text += fmt.Sprintf("  b%d: {burst: 1, from: %ds}\n", i, i+1)
	}
	return text
}

func TestTwelvePeriodsAreNotMergedWithManyLoads(t *testing.T) {
	periods := run(t, everySecond(11)).Timeline.Periods
	require.Len(t, periods, 12)
	for _, p := range periods {
		require.NotContains(t, p.Description, "several periods merged")
	}
}

func TestAMergedPeriodNamesTheSpikeOfEachKindOfLoad(t *testing.T) {
	testenv.Slow(t)
	for spike, want := range map[string]string{
		"rate: 80/s, for: 200ms":              `load "spike": up to 80/s`,
		"rate: 20/s, burst: 2, for: 200ms":    `load "spike": up to 40/s`,
		"every: 20ms, for: 200ms":             `load "spike": up to 50/s`,
		"every: 100ms, burst: 3, for: 200ms":  `load "spike": up to 30/s`,
		"clients: 4, think: 50ms, for: 200ms": `load "spike": up to 4 clients`,
		"burst: 9":                            `load "spike": burst of 9`,
	} {
		// The spike is the last change, so its period lasts until the end of the run.
		periods := run(t, everySecond(22)+"  spike: {from: 25s, "+spike+"}").Timeline.Periods
		last := periods[len(periods)-1].Description
		require.Regexp(t, "^several periods merged: .*"+want, last, spike)
	}
}
