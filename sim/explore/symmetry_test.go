package explore_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// generateTwins returns a file with equal actors, and bounds that give it at most a few thousand schedules.
func generateTwins(random *rand.Rand) (string, explore.Options) {
	// In a template, ID stands for the name of a twin's search.
	template := pick(random,
		"{search: ID, group: g}",
		"{search: ID, group: g, hold: true}",
		"{search: ID, group: g, hold: true}",
		"{search: ID, group: g, user: ann, expect: 200}",
		"{search: ID, group: g, index: logs}",
		"{search: ID, group: g, index: logs, expect: 'status in [200, 404, 429]'}",
		"{search: ID, group: g, timeout: 1s}",
		"{search: ID_first, group: g}, {search: ID, group: g, hold: true}")
	var actors []string
	for _, id := range []string{"p", "q-1", "r"}[:2+random.IntN(2)] {
		actors = append(actors, fmt.Sprintf("%c_client: [%s]", id[0], strings.ReplaceAll(template, "ID", id)))
	}
	if len(actors) == 2 || random.IntN(3) == 0 {
		actors = append(actors, "other: ["+pick(random,
			"{put_group: g, node_limit: 2}",
			"{delete_group: g}",
			"{delete_index: logs}",
			"{put_settings: {wlm.workload_group.mode: disabled}}",
			"{get_stats: g}",
			"{search: s, group: g, user: bo, hold: true}",
			"{end: q-1}")+"]")
	}
	random.Shuffle(len(actors), func(i, k int) { actors[i], actors[k] = actors[k], actors[i] })

	stall := ""
	if strings.Contains(template, "timeout") {
		stall = "  stall: 2s\n"
	}
	text := fmt.Sprintf(`profile: '%s'
cluster: {indices: {logs: {}}}
users: {ann: [], bo: []}
groups: {g: {node_limit: %d}}
explore:
  node: m1
%s  actors:
    %s
  observe: {p: p, q: q-1.status, %s}
expect: [%s]
`, pick(random, "3.10", "submitted", "reviewed"), 1+random.IntN(2), stall, strings.Join(actors, "\n    "),
		pick(random, "peak: permits.m1.g.peak", "same: p.status == q-1.status", "permit: q-1.permit"),
		pick(random, "never: p == 429 and q == 200", "sometimes: q == 429", "never: p == 404", "sometimes: p.permit", "p != 500"))

	o := explore.Options{Preemptions: new(1), Anywhere: new(random.IntN(2))}
	switch numActions := strings.Count(strings.Join(actors, ""), "{"); {
	case numActions > 4 || len(actors) > 3:
		o.Preemptions = new(0)
	case numActions > 3 || stall != "":
		o.Anywhere = new(0)
	case strings.Contains(template, "hold") && !strings.Contains(text, "other:"):
		o = explore.Options{Preemptions: new(2)}
	}
	return text, o
}

// findings returns all that a result reports, except for its example schedules. Equally simple ones can
// be found in any order.
func findings(r *result.Result) (lines []string) {
	e := r.Exploration
	lines = append(lines, fmt.Sprint(r.Verdict, e.Orders, e.Searches, r.Warnings, r.Notes))
	for _, o := range e.Outcomes {
		lines = append(lines, fmt.Sprint(o.Observed, o.Schedules, o.Preemptions, o.Forbidden, o.Required, o.Violating))
	}
	for _, c := range r.Checks {
		lines = append(lines, fmt.Sprint(c.Name, c.Line, c.Verdict))
	}
	return lines
}

func requireExamplesReplay(t *testing.T, f *scenario.File, r *result.Result) {
	for _, o := range r.Exploration.Outcomes {
		again := run(t, f, explore.Options{Schedule: schedule(t, o.Schedule)})
		require.Equal(t, o.Observed, again.Exploration.Outcomes[0].Observed, o.Schedule)
	}
}

// The reduction begins at a random point, so that some renamings of a schedule have been executed before it.
func TestExchangeFindsWhatTheFullSearchFinds(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	seed := testenv.Seed(t)
	saved := 0
	for n := range testenv.Iterations[uint64](10, 200) {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, n))
			text, o := generateTwins(random)
			f := parse(t, text)
			full := run(t, f, explore.WithLargeSearch(o, math.MaxInt))
			require.Equal(t, full.Exploration.Schedules, full.Exploration.Executed)

			threshold := pick(random, 0, random.IntN(full.Exploration.Schedules))
			reduced := run(t, f, explore.WithLargeSearch(o, threshold))
			require.Equal(t, findings(full), findings(reduced), "threshold %d\n%s", threshold, text)
			requireExamplesReplay(t, f, reduced)
			t.Logf("executed %d of %d schedules", reduced.Exploration.Executed, full.Exploration.Executed)
			saved += full.Exploration.Executed - reduced.Exploration.Executed
		})
	}
	require.Positive(t, saved, "no actors were exchanged")
}

const threeTwins = `
groups: {g: {node_limit: 1}}
explore:
  node: m1
  actors:
    alice: [{search: a, group: g, hold: true}]
    bob: [{search: b, group: g, hold: true}]
    carol: [{search: c, group: g, hold: true}]
`

func TestExchangeSaysWhatItExecuted(t *testing.T) {
	o := explore.WithLargeSearch(explore.Options{Preemptions: new(1), Anywhere: new(0)}, 0)
	explored := func(change func(*explore.Options)) *result.Exploration {
		o := o
		change(&o)
		return run(t, parse(t, threeTwins), o).Exploration
	}

	one := explored(func(o *explore.Options) { o.Workers = 1 })
	require.Equal(t, [][]string{{"alice", "bob", "carol"}}, one.Exchanged)
	require.Less(t, one.Executed, one.Schedules/3)
	require.Equal(t, one, explored(func(o *explore.Options) { o.Workers = 3 }))

	watched := explored(func(o *explore.Options) { o.Until = func(*result.Result) bool { return false } })
	require.Equal(t, one.Executed, watched.Executed)

	all := explored(func(o *explore.Options) { o.Schedules = 10_000 })
	require.Empty(t, all.Exchanged)
	require.Equal(t, []int{one.Schedules, one.Schedules}, []int{all.Schedules, all.Executed})
}

// Every schedule fails the expectations of two twins, which are checks of their own.
func TestFailingExpectationsOfTwinsNeedNoMoreExecutions(t *testing.T) {
	f := parse(t, strings.ReplaceAll(threeTwins, "hold: true", "hold: true, expect: 200"))
	r := run(t, f, explore.WithLargeSearch(explore.Options{Preemptions: new(1), Anywhere: new(0)}, 0))
	require.Len(t, problems(r), 3)
	require.Less(t, r.Exploration.Executed, r.Exploration.Schedules/3)
}

func TestActorsThatCanBeToldApartAreNotExchanged(t *testing.T) {
	rows := []struct{ name, actors string }{
		{"another user", "x: [{search: p, user: ann}], y: [{search: q}]"},
		{"another expectation", "x: [{search: p, expect: 200}], y: [{search: q}]"},
		{"an end", "x: [{search: p}], y: [{search: q}], stop: [{end: q}]"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			f := parse(t, "users: {ann: []}\nexplore: {node: m1, actors: {"+row.actors+"}}")
			e := run(t, f, explore.WithLargeSearch(explore.Options{Preemptions: new(1), Anywhere: new(0)}, 0)).Exploration
			require.Empty(t, e.Exchanged)
			require.Equal(t, e.Schedules, e.Executed)
		})
	}
}

// requirePassesWithExchange explores a file whose equal actors are exchanged from the start. Each test that
// calls it is named by a mutant, with which the file fails.
func requirePassesWithExchange(t *testing.T, text string) {
	if testing.Short() {
		t.Skip("slow")
	}
	r := run(t, parse(t, text), explore.WithLargeSearch(explore.Options{Anywhere: new(0), Until: failed}, 0))
	require.Equal(t, check.Passed, r.Verdict, problems(r))
	require.NotEmpty(t, r.Exploration.Exchanged)
}

const threeAndABystander = `
groups: {g: {node_limit: 1}}
explore:
  node: m1
  actors:
    a: [{search: a, group: g}]
    b: [{search: b, group: g}]
    c: [{search: c, group: g}]
    d: [{search: d}]
  observe: {counted: stats.g.total_throttled}
`

func TestExchangeHidesNoRaceThroughAChannel(t *testing.T) {
	requirePassesWithExchange(t, threeAndABystander+"  before: [{search: z, group: g, hold: true}]")
}

func TestExchangeHidesNoRaceThroughAPlainField(t *testing.T) {
	requirePassesWithExchange(t, threeAndABystander)
}

func TestExchangeVariesTheOrderOfRelease(t *testing.T) {
	requirePassesWithExchange(t, `
groups: {g: {node_limit: 2}}
explore: {node: m1, actors: {x: [{search: p, group: g, hold: true}], y: [{search: q, group: g, hold: true}]}}
`)
}
