package size_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
)

// generateTraffic returns half a minute of single searches and bursts on up to six nodes. The clients choose their
// nodes in one of several ways, for which no single placement of the unknown searches is the worst.
func generateTraffic(random *rand.Rand) (all []realSearch) {
	const length = 30_000
	nodes, users, largestBurst := pick(random, 2, 3, 6), pick(random, 1, 1, 4), pick(random, 1, 4, 12)
	routing := pick(random, "random", "by burst", "by user", "by time", "skewed")
	for len(all) < 400 {
		start, user, ofBurst := random.IntN(length), random.IntN(users), random.IntN(nodes)
		for i := range 1 + random.IntN(largestBurst) {
			node := map[string]int{
				"random": random.IntN(nodes), "by burst": ofBurst, "by user": user % nodes,
				"by time": start * nodes / length, "skewed": pick(random, 0, 0, 0, random.IntN(nodes)),
			}[routing]
			// Starts are even and durations are odd, so the network's latency cannot decide an overlap.
			s := realSearch{start: 2 * (start/2 + i), took: 101 + 2*random.IntN(400), index: "logs"}
			s.user, s.node = fmt.Sprint("u", user), fmt.Sprint("n", node)
			all = append(all, s)
		}
	}
	sortByStart(all)
	return all
}

// logNaming returns a CSV log of the searches, which has the node of only those for which isNamed returns true.
func logNaming(searches []realSearch, isNamed func(i int) bool) string {
	var log strings.Builder
	log.WriteString("start_time,user,index,duration_ms,node\n")
	for i, s := range searches {
		if !isNamed(i) {
			s.node = ""
		}
		fmt.Fprintf(&log, "%s,%s,%s,%d,%s\n", stamp(s.start, millis), s.user, s.index, s.took, s.node)
	}
	return log.String()
}

// limitOnEveryNode naively finds the smallest limit that throttles under a percentage of the searches, if each one
// whose node is not named needs a permit on every node. Unlike a rule with a threshold, that cannot jump at some share
// of named searches.
func limitOnEveryNode(searches []realSearch, isNamed func(i int) bool, percent int) int {
	for limit := 1; ; limit++ {
		ends, throttled := map[[2]string][]int{}, 0 // The key is a user and a node.
		for i, s := range searches {
			nodes := []string{"n0", "n1", "n2", "n3", "n4", "n5"}
			if isNamed(i) {
				nodes = []string{s.node}
			}
			isFull := func(node string) bool {
				bucket := [2]string{s.user, node}
				ends[bucket] = slices.DeleteFunc(ends[bucket], func(end int) bool { return end <= s.start })
				return len(ends[bucket]) >= limit
			}
			if slices.ContainsFunc(nodes, isFull) {
				throttled++
				continue
			}
			for _, node := range nodes {
				ends[[2]string{s.user, node}] = append(ends[[2]string{s.user, node}], s.start+s.took)
			}
		}
		if 100*throttled < percent*len(searches) {
			return limit
		}
	}
}

func TestLimitIsEnoughWhateverShareOfALogNamesItsNodes(t *testing.T) {
	forGeneratedCases(t, 2, 20, func(t *testing.T, random *rand.Rand, _ claimCounts) {
		truth := generateTraffic(random)
		needed := smallestLimit(truth, 2)
		onOneNode := smallestLimit(changed(truth, func(s *realSearch) { s.node = "" }), 2)

		// A search is named if its rank is below the share. Either chance decides, or the log of some nodes lacks the field.
		ranks, byNode := random.Perm(len(truth)), random.IntN(3) == 0
		if byNode {
			for i, s := range truth {
				ranks[i] = (number(t, s.node[1:])*len(truth) + ranks[i]) / 6
			}
		}
		// Only a simulation can check a goal on served searches, whereas a count checks one on throttled searches too.
		o := goal(pick(random, "logs.throttled < 2%", "logs.served > 98%"))

		limits := map[int]int{}
		for _, percent := range []int{0, 1, 10, 30, 49, 51, 70, 94, 96, 99, 100} {
			isNamed := func(i int) bool { return 100*ranks[i] < percent*len(truth) }
			limit := number(t, answer(t, importWith(t, logNaming(truth, isNamed), nil), o).Sizing.Recommended[0])
			require.Equal(t, limitOnEveryNode(truth, isNamed, 2), limit, "with %d%% named", percent)
			require.Less(t, throttledPercent(truth, limit), 2.0, "limit %d with %d%% named", limit, percent)
			require.LessOrEqual(t, limit, onOneNode, "with %d%% named", percent)
			limits[percent] = limit
		}
		t.Logf("%s needs %d, and gets %v", o.Goals[0], needed, limits)
		require.Equal(t, onOneNode, limits[0])
		require.Equal(t, needed, limits[100])
	})
}

// protectingCoordinators and protectingWorkers describe the cluster of [generateContention].
const protectingCoordinators, protectingWorkers = 6, 13

// generateContention returns slow searches of index "logs" that take all threads from those of index "web", and
// their cluster. Its counters show only the first inUse coordinators, or only the data node if inUse is 0.
func generateContention(random *rand.Rand, inUse int) (truth []realSearch, seen *importer.Cluster) {
	for i := range 600 {
		s := realSearch{start: 2 * random.IntN(5000), took: 601, user: "etl", index: "logs"}
		s.node = fmt.Sprint("n", random.IntN(protectingCoordinators))
		if i%4 == 0 {
			s.took, s.index = 3, "web"
		}
		truth = append(truth, s)
	}
	sortByStart(truth)

	seen = &importer.Cluster{Indices: []importer.Index{{Name: "logs", Shards: 1}, {Name: "web", Shards: 1}}}
	seen.Nodes = []importer.Node{{Name: "data", Data: true, Processors: 8, Workers: protectingWorkers, Queue: 1000}}
	if inUse == 0 {
		seen.Nodes[0].Share = 1
	}
	for i := range protectingCoordinators {
		seen.Nodes = append(seen.Nodes, importer.Node{Name: fmt.Sprint("n", i)})
		if i < inUse {
			seen.Nodes[1+i].Share = 1 / float64(inUse)
		}
	}
	return truth, seen
}

func TestProtectingLimitIsLowEnoughIfTheCountersShowOnlyTheDataNode(t *testing.T) {
	truth, seen := generateContention(rand.New(rand.NewPCG(1, 1)), 0)
	path := importWith(t, logNaming(truth, func(int) bool { return false }), seen)
	s := answer(t, path, goal("web.p95 < 20ms")).Sizing
	require.Less(t, percentFindingNoThread(truth, number(t, s.Recommended[0]), protectingWorkers), 5.0, s.Recommended)
}

// An even spread needs a low limit to protect "web". But that limit throttles more if the searches use fewer nodes.
func TestAnswerSaysIfAProtectingLimitMissesAGoalOnThrottlingInAnotherCase(t *testing.T) {
	truth, seen := generateContention(rand.New(rand.NewPCG(1, 1)), 2)
	path := importWith(t, logNaming(truth, func(int) bool { return false }), seen)
	for bound, misses := range map[string]bool{"75%": true, "99%": false} {
		o := goal("web.p95 < 20ms")
		o.Goals = append(o.Goals, "logs.throttled < "+bound)
		text := strings.Join(answer(t, path, o).Sizing.Answer, " ")
		require.Equal(t, misses, strings.Contains(text, "It may not meet your goals"), text)
		require.Equal(t, misses, strings.Contains(text, "it throttles too many searches for the goals"), text)
	}
}

func TestTableDoesNotPresentTheUnsafeLimitAsNeeded(t *testing.T) {
	truth, seen := generateContention(rand.New(rand.NewPCG(1, 1)), 1)
	path := importWith(t, logNaming(truth, func(int) bool { return false }), seen)
	s := answer(t, path, goal("web.p95 < 20ms", "groups.logs.node_limit=6,8")).Sizing
	require.Equal(t, []string{"2"}, s.Recommended)
	text := strings.Join(s.Answer, " ")
	require.Contains(t, text, "node_limit 8 does not allow for the worst case")
	require.NotContains(t, text, "Only the listed limits were tried")

	listed := answer(t, path, goal("web.p95 < 20ms", "groups.logs.node_limit=2,8")).Sizing
	require.Contains(t, strings.Join(listed.Answer, " "), "Only the listed limits were tried")
}

// The goal is met while the searches of "logs" leave a thread free. A naive count tells whether they do.
func TestProtectingLimitIsLowEnoughWhateverShareOfALogNamesItsNodes(t *testing.T) {
	const coordinators, workers = protectingCoordinators, protectingWorkers
	forGeneratedCases(t, 1, 6, func(t *testing.T, random *rand.Rand, _ claimCounts) {
		truth, seen := generateContention(random, pick(random, 1, 2))
		for _, named := range []int{0, 1, 2, 4, coordinators} {
			log := logNaming(truth, func(i int) bool { return number(t, truth[i].node[1:]) < named })
			s := answer(t, importWith(t, log, seen), goal("web.p95 < 20ms")).Sizing
			limit := number(t, s.Recommended[0])
			require.Less(t, percentFindingNoThread(truth, limit, workers), 5.0, "limit %d with %d nodes named", limit, named)
			require.Greater(t, percentFindingNoThread(truth, limit+1, workers), 5.0, "limit %d with %d nodes named", limit+1, named)
		}
	})
}

// percentFindingNoThread counts how many searches of index "web" start while those of "logs" use all threads.
func percentFindingNoThread(searches []realSearch, limit, workers int) float64 {
	open, sent, blocked := permits{}, 0.0, 0.0
	for _, s := range searches {
		if s.index == "logs" {
			open.acquire(s, limit)
			continue
		}
		running := 0
		for _, ends := range open {
			for _, end := range ends {
				if end > s.start {
					running++
				}
			}
		}
		sent++
		if running >= workers {
			blocked++
		}
	}
	return 100 * blocked / sent
}

// Six instances of an application each send two searches at once.
func TestFilesWithoutNodesGetTheWorstCase(t *testing.T) {
	for node, want := range map[string]string{"": "12", "127.0.0.1:9200": "2"} {
		var paths []string
		for pod := range 6 {
			var searches []realSearch
			for i := range 6 {
				searches = append(searches, realSearch{start: i/2*5000 + i + 7*pod, took: 700 + pod, user: "app", index: "logs", node: node})
			}
			paths = append(paths, writeFile(t, logNaming(searches, func(int) bool { return true })))
		}
		requests, err := readLogs(paths, importer.LogOptions{})
		require.NoError(t, err)
		require.Equal(t, []string{want}, answer(t, writeImport(t, requests, nil), goal(fewThrottled)).Sizing.Recommended, node)
	}
}

// A search that counts on every node must still need only one shared permit.
func TestUnknownNodesDoNotMultiplySharedPermits(t *testing.T) {
	log := dashboardLog(func(i int) string { return map[int]string{0: "n0", 9: "n1", 18: "n2"}[i] })
	o := goal(fewThrottled, "groups.logs.node_limit=1", "groups.logs.shared_limit=6,7,8,9,30")
	require.Equal(t, []string{"1", "8"}, answer(t, importWith(t, log, nil), o).Sizing.Recommended)
}

// A burst of ten searches goes to node n2, but the log names the node of only five.
func TestUnknownNodesGetTheWorstCaseUnderASharedLimit(t *testing.T) {
	var truth []realSearch
	for burst := range 30 {
		for i := range 12 {
			s := realSearch{start: 2000*burst + 7 + 2*i, took: 501, user: "app", index: "logs", node: "n2"}
			if i >= 10 {
				s.start, s.took, s.node = s.start+1000, 101, fmt.Sprint("n", i-10)
			}
			truth = append(truth, s)
		}
	}
	path := importWith(t, logNaming(truth, func(i int) bool { return i%12 < 5 || i%12 >= 10 }), nil)
	for _, text := range []string{fewThrottled, "logs.served > 98%"} {
		o := goal(text, "groups.logs.shared_limit=2")
		require.Equal(t, []string{"8"}, answer(t, path, o).Sizing.Recommended, text)
	}
}

// Six proxies each forward to the node on their own machine. The log of one lacks the upstream.
func TestLoopbackFilesKeepTheirNodesBesideAFileWithoutNodes(t *testing.T) {
	var paths []string
	for proxy := range 6 {
		var searches []realSearch
		for i := range 6 {
			s := realSearch{start: i/2*5000 + i + 7*proxy, took: 700 + proxy, user: "app", index: "logs", node: "127.0.0.1:9200"}
			searches = append(searches, s)
		}
		paths = append(paths, writeFile(t, logNaming(searches, func(int) bool { return proxy > 0 })))
	}
	requests, err := readLogs(paths, importer.LogOptions{})
	require.NoError(t, err)
	require.Contains(t, reportOf(requests.Replay(nil, "trace.csv")), "the coordinator of each search (5 nodes)")
	require.Equal(t, []string{"4"}, answer(t, writeImport(t, requests, nil), goal(fewThrottled)).Sizing.Recommended)
}

func TestSlowLogsThatNameTheirNodesGetTheLimitOfANaiveCount(t *testing.T) {
	forGeneratedCases(t, 2, 10, func(t *testing.T, random *rand.Rand, _ claimCounts) {
		truth := generateTraffic(random)
		truth[0].took = 3 // The other durations begin at 101 ms, which alone would look like a threshold.
		var all []attempt
		byNode := map[string][]attempt{}
		for _, s := range truth {
			all = append(all, attempt{realSearch: s})
			byNode[s.node] = append(byNode[s.node], attempt{realSearch: s})
		}
		text := func(some []attempt) string { return strings.Join(slowLog(random, some, 0).lines, "\n") + "\n" }
		var files []string
		for _, node := range slices.Sorted(maps.Keys(byNode)) {
			files = append(files, text(byNode[node]))
		}

		want := []string{fmt.Sprint(smallestLimit(truth, 2))}
		require.Equal(t, want, answer(t, importFiles(t, text(all)), goal(fewThrottled)).Sizing.Recommended, "one file")
		require.Equal(t, want, answer(t, importFiles(t, files...), goal(fewThrottled)).Sizing.Recommended, "a file per node")
	})
}

// Each of three proxies forwards two searches at once to the node on its own machine.
func TestProxiesToLocalhostCountAsOneCoordinatorEach(t *testing.T) {
	const line = `10.1.1.1 - app [04/Mar/2026:10:00:%02d +0000] "POST /logs/_search HTTP/1.1" 200 12 "-" "c" ` +
		`rt=0.70%d msec=17726184%02d.8%d%d %s="localhost:9200"` + "\n"
	for _, label := range []string{"ua", "upstream_addr"} {
		logs := make([]string, 3)
		for proxy := range logs {
			for i := range 6 {
				second := i / 2 * 5
				logs[proxy] += fmt.Sprintf(line, second, proxy, second, proxy, i, label)
			}
		}
		require.Equal(t, []string{"2"}, answer(t, importFiles(t, logs...), goal(fewThrottled)).Sizing.Recommended, label)
	}
}

// Three nodes each get four searches at once. The log lacks the node of every other search.
func TestAdviceForALogThatLacksSomeNodes(t *testing.T) {
	var truth []realSearch
	for i := range 360 {
		truth = append(truth, realSearch{start: i/12*2000 + 2*(i%12), took: 501, user: "app", index: "logs", node: fmt.Sprint("n", i%3)})
	}
	s := answer(t, importWith(t, logNaming(truth, func(i int) bool { return i%2 == 0 }), nil), goal(fewThrottled)).Sizing
	require.Equal(t, []string{"8"}, s.Recommended)
	for _, form := range [][]string{s.Brief, s.Answer} {
		text := strings.Join(form, " ")
		require.Contains(t, text, "run this again with --down")
		require.Contains(t, text, "Next, try the limit in monitor mode")
	}
}
