package size_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// webAndJobs has a heavy group that does not yet fill the pools.
const webAndJobs = `
cluster: {nodes: 3, workers: 10, indices: {a: {shards: 3, takes: 20ms}, b: {shards: 3, takes: 1s}}}
groups: {web: {}, jobs: {}}
load:
  site: {group: web, index: a, rate: 30/s, for: 40s, via: random}
  heavy: {group: jobs, index: b, takes: {mean: 1s}, rate: 5/s, for: 40s, via: random}
`

// twoUsers has a per-user group. A single busy user of it is throttled more than its two users are, so group "web"
// needs fewer permits in that worst case than in the file.
const twoUsers = `
cluster: {nodes: 2, workers: 10, queue: 30, indices: {a: {shards: 2, takes: 10ms}, b: {shards: 2}}}
groups: {web: {}, jobs: {by: username, node_limit: 4}}
load:
  site: {group: web, index: a, rate: 30/s, for: 20s, via: random}
  heavy: {group: jobs, users: 2, index: b, takes: {mean: 800ms}, rate: 12.8/s, for: 20s, via: random}
`

func limitOf(group string) string { return "groups." + group + ".node_limit" }

func TestGroupsSizedForSeveralGoals(t *testing.T) {
	testenv.Slow(t)
	for _, row := range []struct {
		name    string
		options size.Options
		want    []string
	}{
		{"latency that holds", question("web.p95 < 500ms, jobs.throttled < 15%"), []string{limitOf("jobs")}},
		{
			"clients that give up, but do not retry",
			question("web.gave_up < 1%, jobs.throttled < 15%", "load.site.cancel_after=2s", "load.heavy.retry.attempts=2"),
			[]string{limitOf("jobs")},
		},
		{"throttled in both", question("web.throttled < 1%, jobs.throttled < 15%"), []string{limitOf("web"), limitOf("jobs")}},
		{"two goals on one group", question("web.p95 < 500ms, web.throttled < 1%"), []string{limitOf("web")}},
		{
			"the heavy group has no goal on throttled",
			question("web.p95 < 300ms, web.throttled < 1%, jobs.p95 < 8s", "load.heavy.rate=12/s"),
			[]string{limitOf("web"), limitOf("jobs")},
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := answer(t, writeFile(t, webAndJobs), row.options).Sizing
			require.Equal(t, row.want, s.Set)
			require.NotNil(t, s.Recommended)
		})
	}
}

func TestGoalOnServedDoesNotRaiseAnotherGroupsLimit(t *testing.T) {
	path := writeFile(t, `
cluster: {managers: 1, data: 1, workers: 100}
groups: {web: {}, jobs: {}}
load:
  site: {group: web, via: d1, burst: 20, takes: 1s}
  batch: {group: jobs, via: d1, burst: 10, takes: 1s}
`)
	s := answer(t, path, question("web.served > 99%, jobs.throttled <= 70%")).Sizing
	require.Equal(t, []string{"20", "3"}, s.Recommended)

	patient := []string{"load.site.cancel_after=2s", "load.site.retry={attempts: 2, wait: 3s}"}
	s = answer(t, path, question("web.gave_up < 1%, jobs.throttled <= 70%", patient...)).Sizing
	require.Equal(t, []string{"20", "3"}, s.Recommended)
}

func TestGroupThatIsNotSizedKeepsItsLimit(t *testing.T) {
	path := writeFile(t, strings.Replace(webAndJobs, "web: {}", "web: {node_limit: 1}", 1))
	s := answer(t, path, question("web.p95 < 500ms, jobs.throttled < 15%")).Sizing
	require.Regexp(t, `Warning: \d+% of the searches in group "web" are throttled`, strings.Join(s.Answer, " "))
	require.NotEmpty(t, s.Requests)
	for _, r := range s.Requests {
		require.NotContains(t, r.When+r.Path+string(r.Body), "web")
	}
}

// Throttled searches of group "web" are retried until they are served, so its limit of 1 misses the goal on latency.
// The limit of group "api" does no harm, and must not be lowered with it.
func TestLimitThatMissesItsOwnGoalOnLatencyIsRaised(t *testing.T) {
	testenv.Slow(t)
	text := strings.NewReplacer(
		"web: {}", "web: {node_limit: 1}, api: {node_limit: 50}",
		"site: {", "calls: {group: api, index: a, rate: 10/s, for: 40s}\n  site: {retry: {attempts: 15, wait: 1s}, ",
	).Replace(webAndJobs)
	path := writeFile(t, text)
	goals := []groupGoal{{"web", "p95", 800}, {"api", "p95", 800}, {"jobs", "throttled", 15}}

	s := answer(t, path, optionsFor(goals)).Sizing

	require.Equal(t, []string{limitOf("web"), limitOf("jobs")}, s.Set)
	require.NotNil(t, s.Recommended, s.Answer[0])
	require.Empty(t, missedGoals(t, path, goals, recommendation(s)), s.Answer[0])
}

func TestLimitsForAWorstCaseHoldInTheFileToo(t *testing.T) {
	testenv.Slow(t)
	path := writeFile(t, twoUsers)
	goals := []groupGoal{{"web", "throttled", 2}, {"jobs", "throttled", 20}}
	for _, listed := range [][]string{nil, {limitOf("web") + "=8,16,64", limitOf("jobs") + "=5,20"}} {
		s := answer(t, path, optionsFor(goals, listed...)).Sizing
		require.Contains(t, strings.Join(s.Answer, " "), "assumes a single busy user", listed)
		require.Empty(t, missedGoals(t, path, goals, recommendation(s)), s.Answer[0])
	}
}

func TestWorstCaseThatConflictsWithTheFileIsNotRecommended(t *testing.T) {
	path := writeFile(t, twoUsers)
	goals := []groupGoal{{"web", "throttled", 2}, {"jobs", "throttled", 20}}
	s := answer(t, path, optionsFor(goals, limitOf("web")+"=16", limitOf("jobs")+"=5,20")).Sizing
	require.Empty(t, missedGoals(t, path, goals, recommendation(s)), s.Answer[0])
	require.Contains(t, strings.Join(s.Answer, " "), "no value tried is enough with a single busy user")
}

// groupGoal is an upper bound on a group's p95 in milliseconds, or on the percentage of its throttled searches.
type groupGoal struct {
	group, metric string
	bound         float64
}

func (g groupGoal) String() string {
	unit := map[string]string{"p95": "ms", "throttled": "%"}[g.metric]
	return fmt.Sprintf("%s.%s < %v%s", g.group, g.metric, g.bound, unit)
}

// runsPerLimit is the number of seeds, from 1 up, with which limits are both sized and checked. Other seeds would
// need a tolerance, which could hide a miss.
const runsPerLimit = 2

func optionsFor(goals []groupGoal, set ...string) size.Options {
	o := size.Options{Set: set, Seed: 1, Runs: runsPerLimit}
	for _, g := range goals {
		o.Goals = append(o.Goals, g.String())
	}
	return o
}

// recommendation returns the recommended limits as assignments.
func recommendation(s *result.Sizing) (set []string) {
	for i, value := range s.Recommended {
		set = append(set, s.Set[i]+"="+value)
	}
	return set
}

// missedGoals runs a file with some assignments, without package size, and describes the goals that it misses.
func missedGoals(t *testing.T, path string, goals []groupGoal, set []string) (missed []string) {
	f, err := scenario.Read(path, set...)
	require.NoError(t, err)
	runs := map[string][]result.Searches{}
	for seed := range uint64(runsPerLimit) {
		r, err := fastmodel.RunContext(t.Context(), f.Filled(), 1+seed, fastmodel.Options{})
		require.NoError(t, err)
		for name, group := range r.Groups {
			runs[name] = append(runs[name], group.Searches)
		}
	}
	for _, g := range goals {
		s := result.Together(runs[g.group])
		require.NotNil(t, s.Latency, "no search of group %q was served", g.group)
		found := s.Latency.P95
		if g.metric == "throttled" {
			found = 100 * s.Share(s.Refused)
		}
		if found >= g.bound {
			missed = append(missed, fmt.Sprintf("%v: %.4g", g, found))
		}
	}
	return missed
}

// generateGroups returns a file in which the light group "web" shares its pools with one or two heavy groups. Each
// group gets one goal.
func generateGroups(random *rand.Rand) (file string, goals []groupGoal) {
	groups := fmt.Sprintf("  web: {%s}\n", pick(random, "", "", "by: role, node_limit: none"))
	loads := "  site: {group: web, user: ann, index: a, rate: 20/s, for: 10s, via: random}\n"
	goals = []groupGoal{pick(random,
		groupGoal{"web", "p95", 200}, groupGoal{"web", "p95", 3000},
		groupGoal{"web", "throttled", 2}, groupGoal{"web", "throttled", 5})}

	heavy := []string{"jobs", "etl"}[:1+random.IntN(2)]
	for _, name := range heavy {
		by := pick(random, "username", "username", "role", "group")
		groups += fmt.Sprintf("  %s: {by: %s, node_limit: none%s}\n", name, by, pick(random, "", "", ", shared_limit: 2"))
		sender := fmt.Sprint("users: ", 2+random.IntN(3))
		if by == "role" {
			sender = pick(random, "user: ann", "user: bob")
		}
		loads += fmt.Sprintf("  %s-load: {group: %[1]s, %s, index: b, rate: %d/s, for: 10s, via: random}\n",
			name, sender, (10+random.IntN(7))/len(heavy))
		goals = append(goals, groupGoal{name, "throttled", pick(random, 10.0, 20, 40)})
	}
	const cluster = `
cluster: {nodes: %d, workers: 10, queue: 60, indices: {a: {shards: 2, takes: 10ms}, b: {shards: 2, takes: {mean: 800ms}}}}
users: {ann: [analyst], bob: [ops]}
`
	return fmt.Sprintf(cluster, 2+random.IntN(2)) + "groups:\n" + groups + "load:\n" + loads, goals
}

func TestRecommendationsForSeveralGroupsMeetEveryGoal(t *testing.T) {
	testenv.Slow(t)
	random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	kinds := []string{"several limits", "a worst case", "protection", "no protection", "shared_limit", "by: role"}
	checked := map[string]int{}
	lacksKind := func() bool { return slices.ContainsFunc(kinds, func(kind string) bool { return checked[kind] == 0 }) }

	// A seed that has not yet produced every kind of answer gets more files.
	files := testenv.Iterations(40, 400)
	for i := 0; i < files || (lacksKind() && i < 20*files); i++ {
		file, goals := generateGroups(random)
		path := writeFile(t, file)
		s := answer(t, path, optionsFor(goals)).Sizing
		about := fmt.Sprintf("%s\n%v\n%s", file, goals, s.Answer[0])

		var noLimits []string
		for _, g := range goals {
			noLimits = append(noLimits, limitOf(g.group)+"=none", "groups."+g.group+".shared_limit=none")
		}
		holdsWithoutLimits := missedGoals(t, path, goals, noLimits) == nil
		protectsWeb := goals[0].metric == "p95"
		if protectsWeb && holdsWithoutLimits {
			require.NotContains(t, s.Set, limitOf("web"), about)
		}
		if s.Recommended == nil {
			isTooClose := strings.Contains(s.Answer[0], "within chance")
			require.False(t, holdsWithoutLimits && !isTooClose, "high limits would meet the goals%s", about)
			continue
		}
		require.Empty(t, missedGoals(t, path, goals, recommendation(s)), about)

		for kind, occurs := range map[string]bool{
			"several limits": len(s.Set) > 1,
			"a worst case":   len(s.Set) > 1 && !slices.Equal(s.Recommended, s.Lines[s.Best-1].Values),
			"protection":     protectsWeb && !holdsWithoutLimits,
			"no protection":  protectsWeb && holdsWithoutLimits,
			"shared_limit":   strings.Contains(file, "shared_limit"),
			"by: role":       strings.Contains(file, "by: role"),
		} {
			if occurs {
				checked[kind]++
			}
		}
	}
	t.Log(checked)
	require.False(t, lacksKind(), "no recommendation was checked for one of %q", kinds)
}
