package size_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
)

// logOfPool returns the log of a node with four search threads. Index "logs" keeps the given share of them busy.
// Its searches and the brief ones of index "web" wait in one queue.
func logOfPool(utilization float64) string {
	random := rand.New(rand.NewPCG(1, 1))
	log, free := "start,duration,user,index,node\n", make([]int, 4)
	for at := 0; at < 60_000; at += 1 + int(random.ExpFloat64()*50/utilization) {
		index, work := "logs", 400
		if random.IntN(2) == 0 {
			index, work = "web", 5
		}
		free[0] = max(at, free[0]) + work
		log += fmt.Sprintf("%dms,%dms,ann,%s,n0\n", at, free[0]-at, index)
		slices.Sort(free)
	}
	return log
}

// importPool imports such a log together with its node, and verifies the scenario as wlmsim import does.
func importPool(t *testing.T, utilization float64) string {
	requests, err := readLogs([]string{writeFile(t, logOfPool(utilization))}, importer.LogOptions{})
	require.NoError(t, err)
	seen := &importer.Cluster{
		Nodes:   []importer.Node{{Name: "n0", Data: true, Processors: 2, Workers: 4, Queue: 1000, Share: 1}},
		Indices: []importer.Index{{Name: "logs", Shards: 1}, {Name: "web", Shards: 1}},
	}
	path := writeImport(t, requests, seen)
	draft := requests.Replay(seen, "trace.csv")
	require.NoError(t, draft.Verify())
	require.NoError(t, os.WriteFile(path, draft.Text(), 0o600))
	return path
}

// editFile replaces the first occurrence of a text in a file, and returns the file's path.
func editFile(t *testing.T, path, from, to string) string {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Contains(t, string(text), from)
	require.NoError(t, os.WriteFile(path, []byte(strings.Replace(string(text), from, to, 1)), 0o600))
	return path
}

const (
	calm, busy = 0.1, 0.9
	fastWeb    = "web.p95 < 50ms"
)

func TestOnlyABusyLogWithItsClusterIsMarked(t *testing.T) {
	for _, row := range []struct {
		name, path string
		isMarked   bool
	}{
		{"busy", importPool(t, busy), true},
		{"calm", importPool(t, calm), false},
		{"busy, without the cluster", importWith(t, logOfPool(busy), nil), false},
	} {
		text, err := os.ReadFile(row.path)
		require.NoError(t, err)
		require.Equal(t, row.isMarked, strings.Contains(string(text), "kind: queueing"), row.name)
		require.NotContains(t, string(text), "far from what was observed", row.name)
	}
}

func TestClusterDoesNotRaiseTheLimitForABusyLog(t *testing.T) {
	alone := answer(t, importWith(t, logOfPool(busy), nil), goal(fewThrottled)).Sizing
	path := importPool(t, busy)
	together := answer(t, path, goal(fewThrottled)).Sizing
	require.NotNil(t, alone.Recommended)
	require.Equal(t, alone.Recommended, together.Recommended)
	require.NotContains(t, strings.Join(together.Answer, " "), "overstates")

	changed := answer(t, path, goal(fewThrottled, "cluster.workers=4"))
	require.Contains(t, changed.Sizing.Answer[0], "queueing twice")
	require.Equal(t, check.Failed, changed.Verdict)
	require.Nil(t, changed.Sizing.Recommended)
	require.Empty(t, changed.Sizing.Kind)
	require.Len(t, changed.Sizing.Lines, 1, "no limit is shown")

	roomy := answer(t, path, goal(fewThrottled, "cluster.workers=100")).Sizing
	require.Equal(t, alone.Recommended, roomy.Recommended)
	require.Contains(t, strings.Join(roomy.Answer, " "), "overstates latencies and throttling")
	require.Contains(t, roomy.Answer[0], "may be far lower")
	require.NotContains(t, together.Answer[0], "may be")
}

func TestBusyLogGivesNoProtectingLimit(t *testing.T) {
	marked := importPool(t, busy)
	twoGoals := goal(fastWeb)
	twoGoals.Goals = append(twoGoals.Goals, "web.throttled < 1%")
	for _, row := range []struct {
		name, path string
		options    size.Options
	}{
		{"with the cluster", marked, goal(fastWeb)},
		{"without the cluster", importWith(t, logOfPool(busy), nil), goal(fastWeb)},
		{"earlier import", editFile(t, importPool(t, busy), "kind: queueing", "kind: overlap"), goal(fastWeb)},
		{"listed limits", marked, goal(fastWeb, "groups.logs.node_limit=1,2")},
		{"changed cluster", marked, goal(fastWeb, "cluster.workers=8")},
		{"two goals", marked, twoGoals},
		{"rejections", editFile(t, importPool(t, busy), "queue: 1000", "queue: 10"), goal("web.rejected < 1%")},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := answer(t, row.path, row.options)
			s := r.Sizing
			require.Equal(t, check.Failed, r.Verdict)
			require.Nil(t, s.Recommended)
			require.Zero(t, s.Best)
			require.Empty(t, s.Concurrency)
			require.Len(t, s.Lines, 1)
			require.True(t, s.Lines[0].Free && s.Lines[0].Minor)
			require.Contains(t, s.Answer[0], "time in queues")
			require.Contains(t, strings.Join(s.Answer[:s.Summary], " "), "less than 1, start with 1")
		})
	}
}

// The node that wrote this log served every search in full. Only its replay fills the queue.
func TestRefusalQuotesNothingFromItsReplay(t *testing.T) {
	const path, warning = "testdata/nothing-rejected.yaml", "return partial results"
	refusal := answer(t, path, goal("web.rejected < 1%"))
	require.Contains(t, refusal.Sizing.Answer[0], "time in queues")
	require.NotContains(t, strings.Join(refusal.Sizing.Answer, " "), "%")
	require.Empty(t, refusal.Checks[0].Found)

	withTable := answer(t, path, goal("web.throttled < 1%", "cluster.queue=10")).Sizing
	require.Contains(t, strings.Join(withTable.Answer, " "), warning)
}

func TestBusyLogThatMeetsAGoalOnLatencyNeedsNoLimit(t *testing.T) {
	for _, path := range []string{importPool(t, busy), importWith(t, logOfPool(busy), nil)} {
		require.Contains(t, answer(t, path, goal("web.p95 < 5s")).Sizing.Answer[0], "Without a limit, the cluster serves")
	}
}

func TestGoalThatTheLogMeetsIsNotBlamedBesideAGoalOnRejections(t *testing.T) {
	path := importPool(t, busy)
	both := goal("web.p95 < 3s")
	require.Contains(t, answer(t, path, both).Sizing.Answer[0], "Without a limit, the cluster serves")
	both.Goals = append(both.Goals, "web.rejected < 1%")
	require.Contains(t, strings.Join(answer(t, path, both).Sizing.Answer, " "), "Ask about each goal alone")
}

// Only a log has queueing in its durations. A load that replaces the log must fill the measured pools.
func TestLoadInPlaceOfABusyLogMeetsTheMeasuredPools(t *testing.T) {
	const written = "load.requests={index: web, group: web, user: ann, rate: 20/s, takes: 1s, for: 20s}"
	s := answer(t, importPool(t, busy), goal("web.p95 < 3s", written)).Sizing
	require.False(t, s.Lines[len(s.Lines)-1].Meets, "20 concurrent searches queue for 4 threads")

	s = answer(t, importPool(t, busy), withRuns(10, goal("web.throttled < 1%", strings.Replace(written, "20/s", "2/s", 1)))).Sizing
	require.NotNil(t, s.Recommended)
	require.NotContains(t, strings.Join(s.Answer, " "), "queue")
}

func TestLoadBesideALogMeetsTheMeasuredPools(t *testing.T) {
	const job = "job: {index: logs, user: etl, rate: 20/s, takes: 400ms, for: 20s}"
	for utilization, bound := range map[float64]string{calm: "50ms", busy: "5s"} {
		path := editFile(t, importPool(t, utilization), "\nload:\n", "\nload:\n  "+job+"\n")
		s := answer(t, path, goal("web.p95 < "+bound)).Sizing
		require.NotNil(t, s.Recommended, utilization)
		require.Equal(t, utilization == busy, strings.Contains(s.Answer[0], "queueing twice"), s.Answer[0])
	}
}

func TestStepsForAFullClusterProtectOtherSearches(t *testing.T) {
	const coordinators = 3
	for _, row := range []struct {
		name                                  string
		threads, shards, onBusiestNode, heavy int
		lowersShardRequests                   bool
	}{
		{"the example in docs/sizing.md", 25, 5, 2, 1, false},
		{"many shards", 25, 30, 10, 1, false},
		{"even the limit 1 is too high", 7, 30, 10, 1, true},
		{"two heavy groups", 49, 30, 10, 2, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			file := fmt.Sprintf(`
cluster: {nodes: %d, workers: %d, indices: {web: {shards: 3}, reports: {shards: %d}}}
load:
  web: {index: web, rate: 10/s, takes: 10ms, for: 1m, via: random}
`, coordinators, row.threads, row.shards)
			step1 := row.threads / row.heavy / coordinators
			limit := max(1, step1/min(5, row.onBusiestNode))
			settings := ""
			if row.lowersShardRequests {
				settings = fmt.Sprintf("settings: {search.max_concurrent_shard_requests: %d}", step1)
			}

			groups, o := "groups:\n", goal("web.p95 < 100ms")
			for i := range row.heavy {
				name := fmt.Sprint("heavy", i)
				file += fmt.Sprintf("  %s: {index: reports, group: %[1]s, rate: %d/m, takes: 2s, for: 1m, via: random}\n",
					name, 120*row.threads/row.shards/row.heavy)
				groups += fmt.Sprintf("  %s: {%s}\n", name, settings)
				o.Set = append(o.Set, fmt.Sprint(limitOf(name), "=", limit))
			}
			s := answer(t, writeFile(t, file+groups), o).Sizing
			require.True(t, s.Lines[0].Meets, s.Answer[0])
			require.False(t, s.Lines[len(s.Lines)-1].Meets, "the searches must need protection")
		})
	}
}

// The node that wrote this log served every search. Its replay takes several times as long.
func TestReplayThatCountsMuchQueueingTwiceGivesNoLimit(t *testing.T) {
	path := editFile(t, importPool(t, busy), "cluster:\n", "cluster:\n  coordinators: 2\n")
	for _, row := range []struct {
		name    string
		options size.Options
	}{
		{"status_429", goal("logs.status_429 < 2%")},
		{"listed limits", goal("logs.status_429 < 2%", limitOf("logs")+"=50,500")},
		{"node down", withDown("c1", goal(fewThrottled))},
		{"protection with a node down", withDown("c1", goal("web.p95 < 3s"))},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := answer(t, path, row.options)
			require.Regexp(t, "^No limit can be recommended: this replay counts the log's queueing twice", r.Sizing.Answer[0])
			require.Equal(t, check.Failed, r.Verdict)
			require.Len(t, r.Sizing.Lines, 1, "no limit is shown")
			require.NotRegexp(t, `wlmsim run|With node`, strings.Join(r.Sizing.Answer, " "))
		})
	}
}

func TestSlightQueueingKeepsItsLimit(t *testing.T) {
	path := importPool(t, 0.4)
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Contains(t, string(text), "kind: queueing")

	any429, throttled := answer(t, path, goal("logs.status_429 < 2%")).Sizing, answer(t, path, goal(fewThrottled)).Sizing
	require.InDelta(t, number(t, throttled.Recommended[0]), number(t, any429.Recommended[0]), 2)
}

// The one data node that is left queues for far longer than the log did.
func TestNodeDownGetsNoLimitIfOnlyItsReplayIsInflated(t *testing.T) {
	path := editFile(t, importPool(t, busy), "data: 1", "data: 2")
	path = editFile(t, path, "workers: 4", "workers: 14")
	path = editFile(t, path, "logs: {shards: 1}", "logs: {shards: 2, replicas: 1}")
	path = editFile(t, path, "web: {shards: 1}", "web: {shards: 1, replicas: 1}")
	s := answer(t, path, goal("logs.status_429 < 2%")).Sizing
	require.NotNil(t, s.Recommended)
	require.Regexp(t, `The check with node d\d down is inconclusive: this replay counts`, strings.Join(s.Answer, " "))
}

func TestQueueingIsJudgedOnTheLogAloneWithTheChosenSettings(t *testing.T) {
	const (
		refusal = "^No limit can be recommended: this replay counts"
		light   = "  planned: {group: web, user: bob, index: web, via: d1, rate: 2/s, takes: 5ms, for: 1m}\n"
		heavy   = "  planned: {group: web, index: web, via: d1, rate: 20/s, takes: 400ms, for: 20s}\n"
	)
	limits := limitOf("logs") + "=20,500"
	for _, row := range []struct {
		name, planned, want string
		utilization         float64
		options             size.Options
	}{
		{"a planned load waits behind the replay", light, refusal, busy, goal("planned.throttled < 2%")},
		{"the queues of a planned load are real", heavy, "^Start with", 0.4, goal(fewThrottled)},
		{"more workers come last", "", "^Start with node_limit 20, workers 100", busy, goal("logs.throttled < 20%", limits, "cluster.workers=4,100")},
		{"more workers come first", "", "^Start with node_limit 20, workers 100", busy, goal("logs.throttled < 20%", limits, "cluster.workers=100,4")},
	} {
		t.Run(row.name, func(t *testing.T) {
			path := editFile(t, importPool(t, row.utilization), "\nload:\n", "\nload:\n"+row.planned)
			require.Regexp(t, row.want, answer(t, path, row.options).Sizing.Answer[0])
		})
	}
}

func TestGoalOnServedGetsTheLimitThatABusyLogNeeds(t *testing.T) {
	path := importPool(t, busy)
	served := answer(t, path, goal("logs.served > 98%")).Sizing
	require.Len(t, served.Recommended, 1)
	limit, log := number(t, served.Recommended[0]), logOfPool(busy)
	require.Less(t, throttledPercent(searchesOfPool(t, log), limit), 2.0)
	require.GreaterOrEqual(t, throttledPercent(searchesOfPool(t, log), limit-1), 2.0)
	require.Contains(t, strings.Join(served.Answer, " "), "total_would_throttle should grow by under 2%")

	// If the pools reject searches, no limit can show that they would be served.
	rejecting := answer(t, editFile(t, path, "queue: 1000", "queue: 1"), goal("logs.served > 98%")).Sizing
	require.Empty(t, rejecting.Recommended)
}

func searchesOfPool(t *testing.T, log string) (searches []realSearch) {
	for _, line := range strings.Fields(log)[1:] {
		cells := strings.Split(strings.ReplaceAll(line, "ms", ""), ",")
		searches = append(searches, realSearch{start: number(t, cells[0]), took: number(t, cells[1]), index: cells[3]})
	}
	return searches
}
