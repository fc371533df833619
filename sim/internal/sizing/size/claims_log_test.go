package size_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
)

// partialLog is a workload, and a CSV log of it that may lack users, nodes or exact times.
type partialLog struct {
	truth []realSearch
	path  string // This is the imported scenario.
	// nodes is "all", "some" or "none", and says for which searches the log names the node.
	nodes                  string
	hasUsers, wholeSeconds bool
}

// generateDashboards returns three minutes of dashboards, each of whose users keeps a connection to one of three
// nodes. User "crawler" may send much larger bursts.
func generateDashboards(random *rand.Rand) (all []realSearch) {
	burst := func(user string, node, searches int) {
		start, took := random.IntN(180_000), 100+random.IntN(400)
		for i := range searches {
			all = append(all, realSearch{start: start + i, took: took, user: user, index: "logs", node: fmt.Sprint(node)})
		}
	}
	panels := 2 + random.IntN(8)
	for range 40 {
		user := random.IntN(6)
		burst(fmt.Sprint("user", user), user%3, 1+random.IntN(panels))
	}
	for range pick(random, 0, 3, 3) {
		burst("crawler", 0, 24)
	}
	sortByStart(all)
	return all
}

func generatePartialLog(t *testing.T, random *rand.Rand) partialLog {
	l := partialLog{
		truth: generateDashboards(random), nodes: pick(random, "all", "all", "some", "none", "none"),
		hasUsers: random.IntN(4) > 0, wholeSeconds: random.IntN(4) == 0,
	}
	text := "time,user,index,duration_ms,node\n"
	for i, s := range l.truth {
		layout, user, node := millis, s.user, "n"+s.node
		if l.wholeSeconds {
			layout = time.RFC3339
		}
		if !l.hasUsers {
			user = ""
		}
		if l.nodes == "none" || (l.nodes == "some" && i%3 > 0) {
			node = ""
		}
		text += fmt.Sprintf("%s,%s,logs,%d,%s\n", stamp(s.start, layout), user, s.took, node)
	}

	var seen *importer.Cluster
	if random.IntN(2) == 0 {
		seen = &importer.Cluster{Indices: []importer.Index{{Name: "logs", Shards: 1}}}
		for i := range 3 {
			seen.Nodes = append(seen.Nodes, importer.Node{Name: fmt.Sprint("n", i), Data: true, Workers: 500, Queue: 1000, Share: 1.0 / 3})
		}
	}
	requests, err := readLogs([]string{writeFile(t, text)}, importer.LogOptions{KeepNames: true})
	require.NoError(t, err)
	l.path = writeImport(t, requests, seen)
	return l
}

// changed returns a copy of the searches, each of which has been passed to change.
func changed(searches []realSearch, change func(*realSearch)) []realSearch {
	searches = slices.Clone(searches)
	for i := range searches {
		change(&searches[i])
	}
	return searches
}

// The limits are checked by a naive count of the workload itself, of which the log shows only a part.
func TestClaimsAboutGeneratedLogsHold(t *testing.T) {
	forGeneratedCases(t, 8, 80, func(t *testing.T, random *rand.Rand, checked claimCounts) {
		const percent = 100 * claimedShare
		l := generatePartialLog(t, random)
		r := read(answer(t, l.path, goal(fmt.Sprintf("logs.throttled < %v%%", percent))).Sizing, checked)
		t.Logf("nodes: %s, users: %v, whole seconds: %v\n%s", l.nodes, l.hasUsers, l.wholeSeconds, r.text)
		limit := number(t, r.claims(`^Start with node_limit (\d+) `)[1])
		require.NotRegexp(t, "probably|may not meet", r.text, "no search is missing")

		require.Equal(t, l.nodes == "some", r.claims(`Warning: \d+% of the searches have no node`) != nil)
		require.Less(t, throttledPercent(l.truth, limit), percent, "the recommended limit")

		worst := l.truth
		if r.claims(`a single busy user`) != nil {
			worst = changed(worst, func(s *realSearch) { s.user = "ann" })
		}
		if r.claims(`a single coordinating node that receives all searches`) != nil {
			worst = changed(worst, func(s *realSearch) { s.node = "0" })
		}
		require.Less(t, throttledPercent(worst, limit), percent, "under the assumptions")
		if r.claims(`as much overlap between searches as is possible`) == nil && l.nodes != "some" {
			// The simulated network can make two searches overlap that the naive count finds apart.
			require.InDelta(t, smallestLimit(worst, percent), limit, 1, "the smallest limit")
		}
		if r.claims(`omit "by"`) != nil {
			require.Less(t, throttledPercent(changed(l.truth, func(s *realSearch) { s.user = "ann" }), limit), percent)
		}
		if r.Range != nil {
			require.LessOrEqual(t, number(t, r.Range[0][0]), smallestLimit(l.truth, percent))
		}
		l.checkDemands(t, r)
	})
}

// checkDemands acts on the claims about the heaviest users and the worst minute.
func (l partialLog) checkDemands(t *testing.T, r reading) {
	const percent = 100 * claimedShare
	if m := r.claims(`use --goal '(.* except (.*))'`); m != nil {
		isHeavy := func(s realSearch) bool { return slices.Contains(strings.Split(m[2], ","), s.user) }
		others := slices.DeleteFunc(slices.Clone(l.truth), isHeavy)
		require.Less(t, throttledPercent(others, number(t, answer(t, l.path, goal(m[1])).Sizing.Recommended[0])), percent, m[0])
		if m := r.claims(`A limit of (\d+) is enough for everyone else`); m != nil {
			require.Less(t, throttledPercent(others, number(t, m[1])), percent, m[0])
		}
	}

	if l.nodes != "all" || l.wholeSeconds || !l.hasUsers {
		return // The worst minute is that of the file, which has guesses.
	}
	if m := r.claims(`meeting the goal in every minute takes (\d+)`); m != nil {
		open, sent, throttled := permits{}, map[int]float64{}, map[int]float64{}
		for _, s := range l.truth {
			minute := (s.start - l.truth[0].start) / 60_000
			sent[minute]++
			if !open.acquire(s, number(t, m[1])) {
				throttled[minute]++
			}
		}
		for minute := range sent {
			require.Less(t, throttled[minute]/sent[minute], claimedShare, "minute %d", minute)
		}
	}
}
