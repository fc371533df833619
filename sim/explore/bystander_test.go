package explore_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/explore"
)

// generateBystanders returns a race of a crash with bystanders: requests that need no crashed node, and
// stay below every limit.
func generateBystanders(random *rand.Rand) race {
	g := &raceGenerator{random: random, profile: pick(random, "3.10", "3.10", "reviewed", "submitted")}

	// Only data nodes own shared buckets, so a limit may be shared unless one of them crashes.
	size, replicas, limit := "managers: 3, data: 1, coordinators: 1", 0, g.limitKey()
	g.nodes = []string{"m1", "m2", "m3", "d1", "c1"}
	victim := pick(random, "m1", "m2", "m3", "m3", "c1")
	if random.IntN(3) == 0 {
		size, replicas, limit = "nodes: 3", 1, "node_limit"
		g.nodes = []string{"m1", "m2", "m3"}
		victim = pick(random, g.nodes...)
	}
	g.nodes = slices.DeleteFunc(g.nodes, func(node string) bool { return node == victim })
	g.setup = fmt.Sprintf("seed: %d\nprofile: '%s'\ncluster: {%s, failure_detection: %s, indices: {logs: {shards: %d, replicas: %d}}}\n",
		random.IntN(1000), g.profile, size, pick(random, "fast", "opensearch"), 1+random.IntN(2), replicas)
	g.setup += fmt.Sprintf("groups: {g: {%s: 9}}\n", limit)

	search := fmt.Sprintf("search: ID, index: logs, group: g, takes: %v", drawDuration(random, time.Second))
	requests := []string{search, search + ", timeout: 5s, allow_partial: false"}
	if victim != "m1" { // The others need the leader.
		requests = append(requests, "put_group: g, "+limit+": 8, id: ID", "create_index: ID, id: ID", "get_groups: ID")
	}

	g.actors = append(g.actors, g.fault("crash: "+victim))
	for range 1 + random.IntN(2) {
		var actions []action
		for range 1 + random.IntN(2) {
			actions = append(actions, g.request(pick(random, requests...)))
		}
		g.actors = append(g.actors, actions)
	}
	return g.race
}

// A false alarm is an exploration that lists an error which no fault of the file causes.
func TestExplorationFailsNoBystander(t *testing.T) {
	skipUnlessRunsAreExact(t)
	seed := testenv.Seed(t)
	for n := range testenv.Iterations[uint64](8, 200) {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, n))
			r := generateBystanders(random)
			t.Log("\n" + r.exploration())
			allServed := strings.Join(slices.Repeat([]string{"200"}, len(r.requestIDs())), ",")

			// A run confirms that they are bystanders, unless it has another leader, which may be the victim.
			if played := play(t, &r, drawGaps(&r, random)); !played.otherLeader {
				require.Equal(t, allServed, strings.Join(played.statuses, ","), strings.Join(played.log, "\n"))
			}

			explored := run(t, parse(t, r.exploration()), explore.Options{Schedules: 20})
			requireNoFailure(t, explored)
			for _, o := range explored.Exploration.Outcomes {
				t.Logf("%v: %s", o.Observed, o.Schedule)
			}
			require.Equal(t, []string{allServed}, outcomes(explored))
		})
	}
}
