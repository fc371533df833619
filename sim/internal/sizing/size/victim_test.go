package size_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/result"
)

// victim has a batch job that fills the queue, so that people's searches are rejected.
const victim = `
cluster: {data: 1, workers: 4, queue: 20, indices: {logs: {shards: 1, takes: {mean: 50ms}}}}
groups: {jobs: {node_limit: none}, people: {node_limit: none}}
load:
  batch: {group: jobs, via: d1, rate: 100/s, for: 10s}
  web: {user: ann, group: people, via: d1, rate: 10/s, for: 10s}
`

// starved has wide searches whose clients retry until they are admitted.
const starved = `
cluster: {data: 1, workers: 13, indices: {big: {shards: 20, takes: {mean: 200ms}}, small: {shards: 1, takes: 10ms}}}
groups: {jobs: {node_limit: none}}
load:
  wide: {group: jobs, index: big, via: d1, clients: 8, for: 20s, retry: {attempts: 100, wait: 500ms}}
  quick: {index: small, via: d1, rate: 10/s, for: 20s}
`

func limitsUpTo(group string, most int) string {
	var values []string
	for n := range most {
		values = append(values, fmt.Sprint(n+1))
	}
	return "groups." + group + ".node_limit=" + strings.Join(values, ",")
}

func TestVictimsGoalLimitsTheOtherGroup(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	path := writeFile(t, victim)
	s := answer(t, path, size.Options{Goals: []string{"web.rejected < 1%"}, Seed: 1, Runs: 10}).Sizing
	require.Equal(t, "16", best(s))
	require.Contains(t, s.Answer[0], `for group "jobs"`)
	for _, goals := range [][]string{
		{"web.failed < 1%"}, {"people.served > 99%"}, {"ann.p95 < 250ms"},
		{"web.rejected < 1%", "web.throttled < 1%"}, {"web.p99 < 400ms", "batch.throttled < 40%"},
	} {
		o := size.Options{Goals: goals, Seed: 1, Runs: 4}
		found := answer(t, path, o).Sizing
		require.Equal(t, []string{"groups.jobs.node_limit"}, found.Set, goals)
		require.Contains(t, found.Answer[2], "is the largest limit that", goals)
		o.Set = []string{limitsUpTo("jobs", 24)}
		require.Equal(t, best(answer(t, path, o).Sizing), best(found), goals)
	}
}

func TestUnharmedGroupGetsItsOwnSmallestLimit(t *testing.T) {
	for _, goals := range [][]string{{"web.served > 99%"}, {"web.throttled < 1%", "web.p95 < 1s"}} {
		s := answer(t, writeFile(t, victim), size.Options{Goals: goals, Set: []string{"load.batch.rate=1/s"}, Seed: 1, Runs: 4}).Sizing
		require.Equal(t, []string{"groups.people.node_limit"}, s.Set, goals)
		require.Contains(t, s.Answer[2], "is the smallest limit that", goals)
	}
}

func TestRetriesDoNotEndTheSearch(t *testing.T) {
	s := answer(t, writeFile(t, starved), size.Options{Goals: []string{"quick.p95 < 100ms"}, Seed: 1, Runs: 3}).Sizing
	require.Equal(t, "2", best(s))
}

// With a limit of half the burst, the retries occupy all workers when the late search arrives.
// Lower limits throttle some retries, and higher ones leave fewer.
func TestGoalThatIsNotMonotonic(t *testing.T) {
	path := writeFile(t, `
cluster: {data: 1, workers: 6, latency: 0s}
groups: {jobs: {}}
load:
  wave: {group: jobs, via: d1, burst: 12, size: 0, takes: 1s, retry: {attempts: 2, wait: 5s}}
  early: {via: d1, burst: 1, size: 0, from: 1500ms, takes: 10ms}
  late: {via: d1, burst: 1, size: 0, from: 5500ms, takes: 10ms}
`)
	s := answer(t, path, size.Options{Goals: []string{"late.p95 < 100ms", "wave.throttled < 1%"}, Runs: 1}).Sizing
	require.Equal(t, "7", best(s))
	s = answer(t, path, size.Options{Goals: []string{"late.p95 < 100ms", "early.p95 < 400ms"}, Set: []string{"load.wave.burst=16"}, Runs: 1}).Sizing
	require.Equal(t, "11", best(s), "1 to 5 meet the goals too, but 6 to 10 do not")
}

func TestPartialResultsAreAWarningAndAGoal(t *testing.T) {
	path := writeFile(t, `
cluster: {data: 3, coordinators: 1, workers: 4, queue: 20, indices: {logs: {shards: 12, takes: {mean: 50ms}}}}
groups: {people: {node_limit: none}}
load: {web: {group: people, rate: 28/s, for: 10s, size: 0}}
`)
	s := answer(t, path, goal("web.throttled < 2%")).Sizing
	require.Regexp(t, `Warning: [4-6]\d% of the searches in load "web" return partial results`, strings.Join(s.Answer, " "))
	s = answer(t, path, withRuns(2, goal("web.partial < 1%"))).Sizing
	partial := func(l result.Line) float64 {
		all := result.Together(l.Loads["web"])
		return all.Share(all.Partial)
	}
	require.Contains(t, s.Answer[2], "is the largest limit that returns partial results for under 1%")
	require.Less(t, partial(s.Lines[s.Best-1]), 0.01)
	require.GreaterOrEqual(t, partial(s.Lines[s.Best]), 0.01)
}

// The full queue rejects what it cannot hold, which keeps the latency of the rest low.
func TestLatencyGoalDoesNotHideRejections(t *testing.T) {
	s := answer(t, writeFile(t, victim), goal("web.p95 < 1s", "load.batch.rate=80/s")).Sizing
	unlimited, chosen := s.Lines[len(s.Lines)-1].Loads["web"][0], s.Lines[s.Best-1].Loads["web"][0]
	require.Less(t, unlimited.Latency.P95, 1000.0)
	require.Greater(t, unlimited.Share(unlimited.Rejected), 0.05)
	require.NotNil(t, s.Recommended)
	require.LessOrEqual(t, chosen.Share(chosen.Rejected), 0.05)
}

func TestVictimsOwnThrottlingIsAWarning(t *testing.T) {
	s := answer(t, writeFile(t, strings.Replace(victim, "people: {node_limit: none}", "people: {node_limit: 1}", 1)), withRuns(4, goal("web.rejected < 1%"))).Sizing
	require.Regexp(t, `Warning: \d+% of the searches in load "web" are throttled`, strings.Join(s.Answer[:s.Summary], " "))
}

func TestRulesAreMatchedUnderTheProfileOfTheQuestion(t *testing.T) {
	path := writeFile(t, `
groups: {g: {node_limit: none}}
rules: {r: {group: g, users: ["bot*"]}}
load: {a: {user: bot1, index: logs, burst: 2}, b: {group: g, burst: 2}}
`)
	o := goal("g.throttled < 2%")
	require.NotContains(t, strings.Join(answer(t, path, o).Sizing.Answer, " "), "matches no search")
	o.Profile = "reviewed"
	require.Contains(t, strings.Join(answer(t, path, o).Sizing.Answer, " "), "matches no search")
}

func TestAllClearNamesALimitForANodeDownOnlyIfOneIsNeeded(t *testing.T) {
	// Load "batch" keeps 15 threads busy, which two data nodes have and one has not.
	path := writeFile(t, `
cluster: {coordinators: 2, data: 2, workers: 12, indices: {logs: {shards: 2, replicas: 1}}}
groups: {web: {}, jobs: {}}
load:
  site: {group: web, via: c2, every: 100ms, for: 10s, takes: 10ms, cancel_after: 9s}
  batch: {group: jobs, via: c2, every: 100ms, for: 10s, takes: 750ms}
`)
	const needsNone = "the goals are met without a limit."
	for _, row := range []struct{ goal, withoutDataNode string }{
		{"web.p95 < 5s", needsNone},
		{"web.gave_up < 1%", needsNone},
		{"web.p95 < 800ms", "the recommendation would be node_limit"},
	} {
		t.Run(row.goal, func(t *testing.T) {
			s := answer(t, path, goal(row.goal)).Sizing
			require.Regexp(t, "^Without a limit", s.Answer[0])
			require.Contains(t, s.Answer, "With node c2 down, "+needsNone)
			require.Contains(t, strings.Join(s.Answer, " "), "With node d1 down, "+row.withoutDataNode)
		})
	}
}
