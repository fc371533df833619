package coordinator_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
)

// firstChoices returns the best of some nodes for each of the shards of one search.
func firstChoices(c *coordinator.Copies, shards int, nodes ...string) (chosen []string) {
	placed := make([]coordinator.PlacedCopies, shards)
	for i := range placed {
		placed[i].Nodes = slices.Clone(nodes)
	}
	c.Order(placed)
	for _, p := range placed {
		chosen = append(chosen, p.Nodes[0])
	}
	return chosen
}

func TestCopyThatBecomesDistantIsAvoided(t *testing.T) {
	var copies coordinator.Copies
	same := &wire.SearchAnswer{Average: 10 * time.Millisecond}

	copies.Answered("d1", 11*time.Millisecond, same)
	for range 5 {
		copies.Answered("d1", time.Second, same)
		copies.Answered("d2", 20*time.Millisecond, same)
	}

	require.Equal(t, []string{"d2"}, firstChoices(&copies, 1, "d1", "d2"))
}

func TestEqualCopiesTakeTurns(t *testing.T) {
	var copies coordinator.Copies
	var chosen []string

	for range 3 {
		firstChoices(&copies, 2, "d4") // A shard without a choice takes no turn.
		chosen = append(chosen, firstChoices(&copies, 1, "d1", "d2", "d3")...)
	}

	require.Equal(t, []string{"d2", "d3", "d1"}, chosen)
}

func TestNodeThatWasSlowOnceIsTriedAgain(t *testing.T) {
	var copies coordinator.Copies
	fast, chosen := &wire.SearchAnswer{Average: 10 * time.Millisecond}, map[string]int{}
	copies.Answered("d1", time.Second, fast)
	copies.Answered("d2", 10*time.Millisecond, fast)
	copies.Pending("d2", 2)

	for range 50 {
		chosen[firstChoices(&copies, 1, "d1", "d2")[0]]++
	}

	require.Greater(t, chosen["d2"], 10)
	require.Positive(t, chosen["d1"])
}

// rankedNode has the averages of OpenSearch's ComputedNodeStats, in milliseconds.
type rankedNode struct{ queue, response, service float64 }

func (n *rankedNode) observe(o rankedNode) {
	n.queue, n.response, n.service = n.queue+0.3*(o.queue-n.queue), n.response+0.3*(o.response-n.response), o.service
}

// rank is the formula of the C3 paper, which OpenSearch uses.
func (n *rankedNode) rank(outstanding, clients int) float64 {
	if n == nil {
		return math.Inf(-1)
	}
	estimate := 1 + float64(max(1, outstanding)*clients) + math.Floor(n.queue)
	return n.response - 1/n.service + math.Pow(estimate, 3)/n.service
}

func TestReplicaSelectionAgreesWithANaiveModel(t *testing.T) {
	names := []string{"d1", "d2", "d3"}
	rapid.Check(t, func(t *rapid.T) {
		var copies coordinator.Copies
		model, pending := map[string]*rankedNode{}, map[string]int{}

		t.Repeat(map[string]func(*rapid.T){
			"respond": func(t *rapid.T) {
				name, queue := rapid.SampledFrom(names).Draw(t, "node"), rapid.IntRange(0, 9).Draw(t, "queue")
				response, service := rapid.IntRange(1, 300).Draw(t, "response"), rapid.IntRange(1, 30).Draw(t, "service")
				reported := &wire.SearchAnswer{Queue: queue, Average: time.Duration(service) * time.Millisecond}
				copies.Answered(name, time.Duration(response)*time.Millisecond, reported)

				observed := rankedNode{float64(queue), float64(response), float64(service)}
				if model[name] == nil {
					model[name] = new(observed)
				}
				model[name].observe(observed)
			},
			"send or end requests": func(t *rapid.T) {
				name, now := rapid.SampledFrom(names).Draw(t, "node"), rapid.IntRange(0, 4).Draw(t, "in flight")
				copies.Pending(name, now-pending[name])
				pending[name] = now
			},
			"search": func(t *rapid.T) {
				assigned := map[string]int{}
				rank := func(name string) float64 { return model[name].rank(pending[name]+assigned[name], len(model)) }

				for _, chosen := range firstChoices(&copies, rapid.IntRange(1, 4).Draw(t, "shards"), names...) {
					for _, name := range names {
						require.LessOrEqual(t, rank(chosen), rank(name)+1e-6, "%s was preferred to %s", chosen, name)
					}

					assigned[chosen]++
					for name, loser := range model {
						if winner := model[chosen]; winner != nil && name != chosen {
							queue := float64((int(winner.queue) + int(loser.queue)) / 2)
							loser.observe(rankedNode{queue, (winner.response + loser.response) / 2, (winner.service + loser.service) / 2})
						}
					}
				}
			},
		})
	})
}

// Shard 0 has its primary on d1, and replicas on d2, which coordinates, and on d3.
func TestPreferenceOrdersOrRestrictsTheCopies(t *testing.T) {
	w := newWorld(t, options{config: coordinator.Config{Node: "d2"}})
	w.apply(&cluster.PutNode{Node: cluster.Node{Name: "d3", ID: "third", Roles: []cluster.Role{cluster.Data}}})
	w.apply(&cluster.CreateIndex{Name: "copied", Shards: 1, Replicas: 2})

	rows := []struct {
		preference, want string
	}{
		{"_local", "d2 d1 d3"},
		{"_only_local", "d2"},
		{"_primary_first", "d1 d2 d3"},
		{"_primary", "d1"},
		{"_replica_first", "d2 d3 d1"},
		{"_replica", "d2 d3"},
		{"_prefer_nodes:d3", "d3 d1 d2"},
		{"_prefer_nodes:none", "d1 d2 d3"},
		{"_only_nodes:d1,thi*", "d1 d3"},
		{"_shards:0|_only_nodes:*2", "d2"},
	}

	for _, row := range rows {
		t.Run(row.preference, func(t *testing.T) {
			shards, missing, err := w.c.Locate(w.State(), &coordinator.Request{Index: "copied", Preference: row.preference})
			require.NoError(t, err)
			require.Empty(t, missing)
			require.Equal(t, row.want, strings.Join(shards[0].Nodes, " "))
		})
	}
}

func TestCustomPreferenceKeepsItsCopiesAndOthersSpread(t *testing.T) {
	w := newWorld(t, options{})
	w.apply(&cluster.CreateIndex{Name: "copied", Shards: 1, Replicas: 2})
	choice := func(preference string) string {
		shards, _, err := w.c.Locate(w.State(), &coordinator.Request{Index: "copied", Preference: preference})
		require.NoError(t, err)
		return shards[0].Nodes[0]
	}

	used := map[string]bool{}
	for i := range 30 {
		session := fmt.Sprint("session-", i)
		require.Equal(t, choice(session), choice(session))
		used[choice(session)] = true
	}
	require.Len(t, used, 3)

	require.NotEqual(t, choice(""), choice(""))
}

func TestShardWithoutAMatchingCopyFails(t *testing.T) {
	inBubble(t, options{config: coordinator.Config{Node: "d2"}}, func(t *testing.T, w *tracedWorld) {
		for _, dfs := range []bool{false, true} {
			shards := requireCompleted(t, w.search(t.Context(), coordinator.Request{Preference: "_only_local", DFS: dfs})).Shards
			require.Equal(t, coordinator.ShardSummary{Total: 6, Successful: 2, Failed: 4, Failures: shards.Failures}, shards)
			require.Equal(t, coordinator.NoShardAvailable, shards.Failures[0].Kind)
			require.True(t, shards.Failures[0].Unavailable)
		}

		w.inject(rejected().on(wire.Query).and(rejected().on(wire.DFS)).and(rejected().on(wire.OpenPoint)))
		_, pointErr := w.c.OpenPoint(t.Context(), coordinator.PointRequest{Preference: "_only_local", AllowPartial: true})
		rows := []struct {
			name string
			err  error
		}{
			{"point in time", pointErr},
			{"search", w.search(t.Context(), coordinator.Request{Preference: "_only_local"}).err},
			{"search with DFS", w.search(t.Context(), coordinator.Request{Preference: "_only_local", DFS: true}).err},
		}
		for _, row := range rows {
			require.Equal(t, []int{0, 1, 2, 3, 4, 5}, failedShards(searchError(t, row.err).Failures), row.name)
		}

		// Without partial results, the missing shards fail the request before the others are tried.
		_, pointErr = w.c.OpenPoint(t.Context(), coordinator.PointRequest{Preference: "_only_local"})
		require.Equal(t, []int{0, 2, 3, 5}, failedShards(searchError(t, pointErr).Failures))
		require.ErrorContains(t, pointErr, "Consider using `allow_partial_pit_creation`")

		require.EqualError(t, w.search(t.Context(), coordinator.Request{Preference: "_only_nodes:d1"}).err,
			"no data nodes with criteria [d1] found for shard: [logs][1]")
		require.EqualError(t, w.search(t.Context(), coordinator.Request{Preference: "_no"}).err, "no Preference for [_no]")
		requireCompleted(t, w.search(t.Context(), coordinator.Request{Index: "none*", Preference: "_no"}))
	})
}

func TestRoutingValuesSelectTheirShards(t *testing.T) {
	w := newWorld(t, options{})

	shards, _, err := w.c.Locate(w.State(), &coordinator.Request{Routing: "a,b,c,a"})
	require.NoError(t, err)

	want, got := map[int]bool{}, map[int]bool{}
	for _, value := range []string{"a", "b", "c"} {
		want[coordinator.ShardOf(value, 6)] = true
	}
	for _, s := range shards {
		got[s.Shard] = true
	}
	require.Equal(t, want, got)
}
