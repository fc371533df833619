package size_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/result"
)

// burst needs a limit of 5.
const burst = `
cluster: {managers: 1, data: 2}
users: {alice: [analyst]}
groups: {g: {node_limit: 2, by: username}, idle: {node_limit: 2}}
rules: {r: {group: g, roles: [analyst]}}
load:
  web: {user: alice, index: logs, via: d2, burst: 5, takes: 100ms}
  other: {burst: 1, from: 20ms}
`

const oneOrNine = "groups.g.node_limit=1,9"

func writeFile(t testing.TB, text string) string {
	path := filepath.Join(t.TempDir(), "file.yaml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o666))
	return path
}

func goal(text string, set ...string) size.Options {
	return size.Options{Goals: []string{text}, Set: set, Runs: 1, Seed: 1}
}

// withRuns gives a question enough runs for its random loads to decide its goals.
func withRuns(runs int, o size.Options) size.Options {
	o.Runs = runs
	return o
}

func answer(t testing.TB, path string, o size.Options) *result.Result {
	t.Helper()
	q, err := size.Read(path, o)
	require.NoError(t, err)
	r, err := q.Answer(t.Context(), max(2, runtime.GOMAXPROCS(0)), nil)
	require.NoError(t, err)
	return r
}

func best(s *result.Sizing) string { return strings.Join(s.Lines[s.Best-1].Values, " ") }

func TestChosenLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for _, test := range []struct {
		options    size.Options
		want, says string
	}{
		{goal("web.throttled < 2%", "load.web.via=d1"), "5", "The check with node d1 down is inconclusive: 100% of the unthrottled"},
		{goal("web.throttled_share < 2%"), "5", "node d2 down"},
		{goal("web.refused_share < 2%"), "5", "node_limit applies to each coordinating node"},
		{goal("web.throttled < 2%", "load.web.via=all"), "2", "smallest"},
		{goal("web.throttled < 2%", "load.web.via=[d1, d2]"), "3", "smallest"},
		{goal("other.p50 < 50ms", "cluster.workers=4"), "3", "a median of"},
		{goal("web.rejected >= 20%", oneOrNine, "cluster.workers=3", "cluster.queue=1"), "9", `"rejected"`},
		{goal("g.refused <= 0%", "load.web.burst=37"), "37", "smallest"},
		{goal("web.served >= 60%"), "3", "smallest"},
		{goal("other.p95 < 50ms", "cluster.workers=4"), "3", "largest"},
		{goal("web.throttled < 2%", oneOrNine, "groups.g.resiliency_mode=monitor"), "9", "as if enforced"},
		{goal("web.throttled < 2%", oneOrNine, "groups.g.resiliency_mode=monitor,soft"), "9 soft", "monitor mode"},
		{goal("web.throttled < 2%", oneOrNine, "cluster.settings={wlm.workload_group.mode: monitor_only}"), "9", "as if enabled"},
		{goal("g.throttled < 2%", oneOrNine, "load.web.user=alcie,alice"), "9 alice", "no search reaches"},
		{goal("web.throttled < 2%", "imported.warnings=[far off]"), "5", "Warning: far off."},
		{goal("web.throttled < 2%", "load.web={users: 6, group: g, via: [d1, d2], burst: 6, takes: 1s}", "groups.g.node_limit=1,2"), "1", "Start with node_limit 6 "},
		{goal("web.throttled < 2%", "load.web={user: a, group: g, via: d1, clients: 2, think: 1ms, for: 100ms}", "cluster.latency=0s"), "2", "smallest"},
	} {
		s := answer(t, writeFile(t, burst), test.options).Sizing
		require.Equal(t, test.want, best(s), test.options)
		require.Contains(t, strings.Join(s.Answer, " "), test.says, test.options)
	}
}

func TestLimitThatCannotApplyIsAnError(t *testing.T) {
	for want, options := range map[string]size.Options{
		`no search reaches group "g"`:                   goal("web.throttled < 2%", "load.web.user=alcie"),
		`no search reaches group "idle"`:                goal("idle.throttled < 2%", oneOrNine),
		`no search from load "other" reaches group "g"`: goal("other.throttled < 2%", oneOrNine),
		"the searches have no user":                     goal("web.throttled < 2%", oneOrNine, "load.web={group: g, burst: 5}"),
		"the searches have no role":                     goal("web.throttled < 2%", "groups.g.by=role", "load.web={user: bob, group: g, burst: 5}"),
		"match no index":                                goal("web.throttled < 2%", "load.web.index=logs-*"),
		"invalid under profile submitted":               {Set: []string{"groups.g.shared_limit=1"}, Profile: "submitted"},
	} {
		_, err := size.Read(writeFile(t, burst), options)
		require.ErrorContains(t, err, want)
	}
}

func TestFailingSearchesGetNoLimit(t *testing.T) {
	o := goal("web.throttled < 2%", oneOrNine)
	o.Down, o.Profile = "d1", "submitted"
	r := answer(t, writeFile(t, burst), o)
	require.Equal(t, check.Failed, r.Verdict)
	require.Zero(t, r.Sizing.Best)
	require.Contains(t, r.Sizing.Answer[0], "No limit can be recommended")
	require.Equal(t, "submitted", r.Profile)
	require.Contains(t, strings.Join(r.Sizing.Answer, " "), "--profile submitted")
}

func TestOverloadOutsideTheGoalIsNotIgnored(t *testing.T) {
	flooded := func(group string) *result.Sizing {
		flood := "load.other={user: bob, group: " + group + ", burst: 50, from: 1s, takes: 100ms}"
		return answer(t, writeFile(t, burst), goal("web.throttled < 2%", "groups.g.node_limit=300", "cluster.workers=5", "cluster.queue=1", flood)).Sizing
	}
	s := flooded("g")
	require.Zero(t, s.Best)
	require.Regexp(t, `with node_limit 300, 8\d% of the unthrottled searches in group "g"`, s.Answer[0])
	s = flooded("idle")
	require.Equal(t, "300", best(s))
}

func TestNodeDownCheckAgreesWithDownOption(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	path := writeFile(t, `
cluster: {managers: 1, data: 2, indices: {logs: {replicas: 1}}}
groups: {g: {node_limit: 1}}
load: {web: {group: g, via: {d1: 1, d2: 4}, rate: 6/s, takes: 200ms, for: 20s}}
`)
	var all string
	for seed := range uint64(8) {
		o := size.Options{Goals: []string{"web.throttled < 3%"}, Seed: 1 + 4*seed, Runs: 4}
		text := strings.Join(answer(t, path, o).Sizing.Answer, " ")
		o.Down = "d2"
		down := answer(t, path, o).Sizing
		require.Regexp(t, "With node d2 down, the recommendation would be node_limit "+best(down), text)

		o.Down, o.Runs = "", 10 // With more runs the margin is narrower, so that a single run can miss the goal.
		all += strings.Join(answer(t, path, o).Sizing.Answer, " ")
	}
	require.Regexp(t, `the recommendation would be node_limit \d, which passes in \d of 10 runs`, all)
}

// shortLoad has so few searches that its throttled share differs much between seeds.
const shortLoad = `
cluster: {managers: 1, data: 1, workers: 100, latency: 0s}
groups: {g: {}}
load: {web: {group: g, via: d1, rate: 10/s, takes: 500ms, for: 20s}}
`

// Erlang's loss formula gives the long-run share: the limits 9, 10 and 11 throttle 3.7%, 1.8% and 0.8%.
func TestLimitIsEnoughWhateverTheSeeds(t *testing.T) {
	testenv.Slow(t)
	path := writeFile(t, shortLoad)
	for seed := range uint64(10) {
		o := size.Options{Goals: []string{"web.throttled < 1.6%"}, Seed: 1 + 10*seed, Runs: 10}
		s := answer(t, path, o).Sizing
		require.Contains(t, []string{"11", "12"}, s.Recommended[0], "seeds from %d", o.Seed)
	}
}

// The p99 differs between seeds, but not because of a limit.
func TestNoiseOfALatencyDoesNotWithholdTheAnswer(t *testing.T) {
	path := writeFile(t, `
cluster: {managers: 1, data: 1, workers: 100}
groups: {web: {}}
load: {site: {group: web, via: d1, rate: 10/s, takes: {mean: 300ms}, for: 20s}}
`)
	for _, seed := range []uint64{1, 101, 201} {
		// The bound is just above the p99 of these seeds, and so well within its noise.
		o := size.Options{Seed: seed, Runs: 10}
		total := result.Together(answer(t, path, o).Sizing.Lines[0].Loads["site"])
		o.Goals = []string{fmt.Sprintf("web.p99 < %.0fms", 1.01*total.Latency.P99)}
		require.Regexp(t, "^Without a limit", answer(t, path, o).Sizing.Answer[0], "seed %d", seed)

		o.Goals = append(o.Goals, "web.throttled < 1%")
		require.NotNil(t, answer(t, path, o).Sizing.Recommended, "seed %d", seed)
	}
}

func TestGoalsAcceptTheSpellingOfExpect(t *testing.T) {
	path := writeFile(t, burst)
	for text, want := range map[string]result.Target{
		"load.web.throttled_share < 2%":   {Name: "web", Metric: "throttled", Bound: 0.02},
		"load.web.refused_share <= 0.02":  {Name: "web", Metric: "throttled", Bound: 0.02},
		"load.web.status_429_share < 1%":  {Name: "web", Metric: "status_429", Bound: 0.01},
		"load.other.latency.p50 < 50ms":   {Name: "other", Metric: "median", Bound: 50},
		`load["other"].latency.mean < 1s`: {Name: "other", Metric: "mean", Bound: 1000},
		"other.latency.max < 1s":          {Name: "other", Metric: "max", Bound: 1000},
	} {
		require.Equal(t, []result.Target{want}, answer(t, path, goal(text)).Sizing.Targets, text)
	}
	for text, want := range map[string]string{
		"load.web.throttled < 1":     "not a percentage", // In expect, this is a count.
		"web.throttled_share < 2":    "not a percentage",
		"web.p95_share < 1s":         "unknown metric",
		"load.wep.latency.p95 < 1ms": "did you mean web?",
	} {
		_, err := size.Read(path, goal(text))
		require.ErrorContains(t, err, want, text)
	}
	dotted := answer(t, writeFile(t, strings.ReplaceAll(burst, "alice", "load.web")), goal("load.web.throttled < 2%"))
	require.Equal(t, "user:load.web", dotted.Sizing.Targets[0].Name)
}

func TestQuestionCanBeAnsweredTwice(t *testing.T) {
	q, err := size.Read(writeFile(t, burst), goal("web.throttled < 2%"))
	require.NoError(t, err)
	first, err := q.Answer(t.Context(), 1, nil)
	require.NoError(t, err)
	second, err := q.Answer(t.Context(), 2, nil)
	require.NoError(t, err)
	require.Equal(t, first, second)
}

func TestListedLimitWithinChanceIsNotRecommended(t *testing.T) {
	path := writeFile(t, shortLoad)
	o := size.Options{Set: []string{"groups.g.node_limit=9"}, Seed: 1, Runs: 10}
	total := result.Together(answer(t, path, o).Sizing.Lines[0].Loads["web"])
	o.Goals = []string{fmt.Sprintf("web.throttled < %.3f%%", 101*total.Share(total.Refused))}

	r := answer(t, path, o)
	require.Equal(t, check.Failed, r.Verdict)
	require.Regexp(t, `^No limit tried reliably .* \(within chance of the bound; more --seeds may decide\)`, r.Sizing.Answer[0])
}

func TestNoMarginWithoutChance(t *testing.T) {
	for _, row := range []struct {
		name, path, goal string
		runs             int
	}{
		{"nothing is throttled", writeFile(t, shortLoad), "web.throttled <= 0%", 10},
		{"everything is served", writeFile(t, shortLoad), "web.served >= 100%", 10},
		{"one seed", writeFile(t, shortLoad), "web.throttled < 2%", 1},
		{"one burst", writeFile(t, burst), "web.throttled <= 20%", 10},
		{"a log", importLog(t, ordinaryLog(100), nil), "logs.throttled < 5%", 10},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := answer(t, row.path, size.Options{Goals: []string{row.goal}, Seed: 1, Runs: row.runs}).Sizing
			below := s.Lines[s.Best-2]
			total := result.Together(below.Runs(s.Targets[0].Name))
			allowed := min(s.Targets[0].Bound, 1-s.Targets[0].Bound)
			require.Equal(t, number(t, best(s))-1, number(t, below.Values[0]))
			require.Positive(t, total.Refused)
			require.GreaterOrEqual(t, total.Share(total.Refused), allowed, "the next lower limit really misses the goal")
			require.NotContains(t, strings.Join(s.Answer, " "), "chance")
		})
	}
}
