package explore_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/result"
)

const inTurn = `
cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1}}
explore: {actors: {alice: [{search: a, group: g}], bob: [{search: b, group: g}]}}
`

func TestScheduleWithAWaitReplays(t *testing.T) {
	skipUnlessRunsAreExact(t)
	f := parse(t, inTurn+"expect: [never: a == 200 and b == 200]")
	r := run(t, f, explore.Options{Schedules: 20})
	require.Equal(t, 20, r.Exploration.Schedules)
	forbidden := r.Exploration.Outcomes[0]
	require.True(t, forbidden.Forbidden)
	require.Contains(t, forbidden.Schedule, "cluster.time")

	again := run(t, f, explore.Options{Schedule: schedule(t, forbidden.Schedule)})
	require.Equal(t, []string{"200,200"}, outcomes(again))
}

// schedulesOf returns the text of each schedule that an exploration executes before it replays any.
func schedulesOf(t *testing.T, text string, o explore.Options) (all []string) {
	var latest string
	o.Journal = func(schedule string) { latest = schedule }
	o.Progress = func(int) { all = append(all, latest) }
	run(t, parse(t, text), o)
	return all
}

func TestDefaultSampleBeginsWithThePromptSchedules(t *testing.T) {
	skipUnlessRunsAreExact(t)
	byDefault := schedulesOf(t, inTurn, explore.Options{})
	require.Len(t, byDefault, 160)
	prompt, waiting := byDefault[:explore.DefaultDrawn], byDefault[explore.DefaultDrawn:]
	require.NotContains(t, strings.Join(prompt, " "), "cluster.time")
	require.Contains(t, strings.Join(waiting, " "), "cluster.time")

	limited := schedulesOf(t, inTurn, explore.Options{Schedules: 4})
	require.Equal(t, []string{prompt[0], waiting[0], prompt[1], waiting[1]}, limited)
}

// Searches in turn simulate more time than overlapping ones, and simulated time costs CPU time.
func TestSlowSearchesGetFewerWaitingSchedules(t *testing.T) {
	skipUnlessRunsAreExact(t)
	r := run(t, parse(t, `
cluster: {nodes: 1, indices: {logs: {takes: 30s}}}
groups: {g: {node_limit: 1}}
explore: {actors: {a: [{search: a, group: g}], b: [{search: b, group: g}], c: [{search: c, group: g}], d: [{search: d, group: g}]}}
`), explore.Options{})
	require.Less(t, r.Exploration.Schedules, 160)
	require.Contains(t, outcomes(r), "200,200,200,200")
}

func TestMissingOutcomeGetsMoreSchedules(t *testing.T) {
	skipUnlessRunsAreExact(t)
	r := run(t, parse(t, "cluster: {nodes: 1}\nexplore: {actors: {a: [{search: a}]}}\nexpect: [sometimes: a == 429]"), explore.Options{})
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Equal(t, 500, r.Exploration.Schedules)
}

// A wait there would let a timeout overtake a message, which only an election or the stall may do.
func TestNoWaitWhileAMessageIsHeldUp(t *testing.T) {
	f := parse(t, `
cluster: {managers: 1, data: 1}
groups: {g: {shared_limit: 1}}
explore: {actors: {a: [{search: a, group: g}], cut: [{link: [m1, d1], loss: 1, id: cut}, {end: cut}]}}
`)
	for _, text := range []string{"cut a×2 cluster.time", "a×2 cluster.time"} {
		_, err := explore.Run(f, explore.Options{Schedule: schedule(t, text)})
		require.ErrorContains(t, err, "thread cluster.time cannot take step", text)
	}
}

func TestHeadlineSaysNoTimeoutsOnlyIfThereAreNone(t *testing.T) {
	const one, three = "{managers: 1, data: 1}", "{managers: 3, data: 1}"
	rows := []struct{ name, cluster, keys, want string }{
		{"searches and an update", three, "actors: {a: [{search: a, group: g}], b: [{put_group: h}, {search: b, takes: 2s}]}", "timeouts not explored"},
		{"an election", three, "actors: {a: [{search: a, group: g}], cut: [{link: [m2, m3], loss: 1}]}", "some timeouts"},
		{"a partition without an end", one, "actors: {a: [{link: [m1, d1], loss: 1}, {search: a, group: g}]}", "some timeouts"},
		{"a search's own timeout", one, "actors: {a: [{search: a, takes: 2s, timeout: 1s}]}", "some timeouts"},
		{"a search that fails at its timeout", one, "actors: {a: [{search: a, takes: 2s, timeout: 1s, allow_partial: false}]}", "some timeouts"},
		{"a stall", one, "stall: 300ms, actors: {a: [{search: a, group: g}]}", "timeouts up to 300ms explored\n"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			f := parse(t, fmt.Sprintf("cluster: %s\ngroups: {g: {shared_limit: 1}}\nexplore: {%s}", row.cluster, row.keys))
			require.Contains(t, printed(t, run(t, f, explore.Options{Schedules: 6})), ", "+row.want)
		})
	}
}

func TestNotesSayWhatIsLeftOut(t *testing.T) {
	const (
		one, three = "cluster: {managers: 1, data: 1}", "cluster: {managers: 3, data: 1}"
		partition  = "a: [{search: a, via: d1}], cut: [{link: [leader, d1], loss: 1, id: cut}, {end: cut}]"
		newRule    = "a: [{search: a}], admin: [{put_rule: r, group: g, indices: [logs]}]"
		slowRules  = "cluster: {settings: {wlm.rule.sync_refresh_interval_ms: 20000}}"

		shortQueue  = "cluster: {nodes: 1, workers: 1, queue: 1}"
		twoSearches = "a: [{search: a}], b: [{search: b}]"
	)
	rows := []struct{ name, setup, keys, want string }{
		{"a partition", one, "actors: {" + partition + "}", "no time passes as long as"},
		{"a partition with elections", three, "actors: {" + partition + "}", "time passes only for elections as long as"},
		{"a named manager", three, "actors: {a: [{search: a, via: d1}], c: [{crash: m2}]}", "add {lead: m2} to explore.before"},
		{"a chosen leader", three, "before: [{lead: m2}], actors: {a: [{search: a, via: d1}], c: [{crash: m2}]}", "elections favor the same manager"},
		{"interchangeable managers", three, "actors: {a: [{search: a, via: d1}], c: [{crash: leader}]}", ""},
		{"a new rule", one, "actors: {" + newRule + "}", "rule r only every 5s, and the explorer does not wait for that; set explore.stall to 6s"},
		{"a deleted rule", "rules: {old: {group: g, indices: [logs]}}", "node: m1, actors: {a: [{search: a}, {delete_rule: old}]}", "rule old"},
		{"another interval", slowRules, "node: m1, stall: 6s, actors: {" + newRule + "}", "set explore.stall to 21s"},
		{"a stall that loads the rule", "", "node: m1, stall: 6s, actors: {" + newRule + "}", ""},
		{"two changes for one stall", "", "node: m1, stall: 6s, actors: {" + newRule + ", b: [{delete_rule: r, allow_no_effect: true}]}", "only once per schedule"},
		{"a keep-alive", "", "node: m1, before: [{search: s, scroll: 1m}], actors: {a: [{search: a, page_of: s}]}", "exceed its keep-alive of 1m"},
		{"a stall that outlasts it", "", "node: m1, stall: 2s, before: [{open_pit: s, keep_alive: 1s}], actors: {a: [{search: a, pit: s}]}", ""},
		{"resource limits", "cluster: {indices: {logs: {cpu: 1}}}", "node: m1, actors: {a: [{search: a, group: g}]}", "resource limits can be missing"},
		{"no group to limit", "cluster: {indices: {logs: {cpu: 1}}}", "node: m1, actors: {a: [{search: a}]}", ""},
		{"searches in turn", shortQueue, "node: m1, actors: {a: [{search: a}, {search: b}, {search: c}]}", ""},
		{"a short queue", shortQueue, "node: m1, actors: {" + twoSearches + ", c: [{search: c}]}", "searches take no time, so rejections by a full queue"},
		{"a queue with room for all", shortQueue, "node: m1, actors: {" + twoSearches + "}", ""},
		{"a short queue in a cluster", shortQueue, "actors: {" + twoSearches + ", c: [{search: c}]}", ""},
		{"a short queue and a held search", shortQueue, "actors: {" + twoSearches + ", c: [{search: c, hold: true}]}", "occupies no worker"},
		{"a rule of the setup", "", "node: m1, before: [{put_rule: r, group: g, indices: [logs]}], actors: {a: [{search: a}]}", ""},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			r := run(t, parse(t, fmt.Sprintf("%s\ngroups: {g: {node_limit: 1}}\nexplore: {%s}", row.setup, row.keys)), explore.Options{Schedules: 2})
			if row.want == "" {
				require.Empty(t, r.Notes)
				return
			}
			require.Len(t, r.Notes, 1)
			require.Contains(t, r.Notes[0].Message, row.want)

			// A note is about the cluster on the first line, or about an action on the third.
			line := 3
			if row.setup == shortQueue || strings.Contains(row.setup, "cpu") {
				line = 1
			}
			require.Equal(t, line, r.Notes[0].Line)
		})
	}
}

// This is what the note on a changed rule advises.
func TestStallLoadsANewRule(t *testing.T) {
	skipUnlessRunsAreExact(t)
	for _, node := range []string{"", "node: m1"} {
		f := parse(t, `
cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1}}
explore:
  `+node+`
  stall: 6s
  actors:
    admin: [{put_rule: r, group: g, indices: [logs]}]
    alice: [{search: a, index: logs, hold: true}]
    bob: [{search: b, index: logs, hold: true}]
expect: [never: a == 429 or b == 429]
`)
		require.Equal(t, check.Failed, run(t, f, explore.Options{Until: failed}).Verdict, node)
	}
}

func TestFailingScheduleNamesTheNodesThatAFaultHit(t *testing.T) {
	if !exact.Enabled {
		t.Skip("the owner is repeatable only in the deterministic build")
	}
	rows := []struct{ fault, want string }{
		{"crash: owner of g", "d1 crashes"},
		{"link: [leader, rest], loss: 1", "fault begins: partition m1 | d1"},
	}
	for _, row := range rows {
		f := parse(t, "cluster: {managers: 1, data: 1}\ngroups: {g: {shared_limit: 1}}\nexplore: {actors: {chaos: [{"+row.fault+"}]}, observe: {leader: state.m1.leader}}")
		require.Contains(t, printed(t, run(t, f, explore.Options{Schedule: explore.Schedule{"chaos"}})), row.want)
	}
}

func TestFailingScheduleMarksTheViolatingStep(t *testing.T) {
	f := read(t, lagFile, "switches.missing_counters=default_group")
	r := run(t, f, explore.Options{Preemptions: new(1), Anywhere: new(0)})
	var violation result.Check
	for _, c := range r.Checks {
		if c.Name == "rejection_attribution" {
			violation = c
		}
	}
	require.Regexp(t, fmt.Sprintf(`\b%d\b.* second .*\n.* no counters\n +│ +✕ violates invariant rejection_attribution\n`, violation.Step), printed(t, r))
	require.Equal(t, 1, strings.Count(printed(t, r), "✕"))
}

func TestFollowingTheNoteAboutAFullQueueEndsIt(t *testing.T) {
	const actors = "actors: {a: [{search: a, takes: 1s}], b: [{search: b, takes: 1s}], c: [{search: c, takes: 1s}]}}"
	notes := func(text string) []result.Warning { return run(t, parse(t, text), explore.Options{Schedules: 1}).Notes }

	tooLarge := notes("cluster: {workers: 1, queue: 1}\nexplore: {node: m1, actors: {a: [{search: a}], b: [{search: b}], c: [{search: c}]}}")
	require.Len(t, tooLarge, 1)
	require.Contains(t, tooLarge[0].Message, "also reduce the cluster to at most 5 nodes")
	require.Empty(t, notes("cluster: {workers: 1, queue: 1, managers: 1, data: 1}\nexplore: {"+actors))
}
