package load_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// fileWith returns a file with some loads, whose clients have no latency to its four coordinators.
func fileWith(t *testing.T, loads ...string) *scenario.File {
	t.Helper()
	text := "cluster: {managers: 1, data: 2, coordinators: 4, latency: 0s}\nload:\n"
	for i, spec := range loads {
		text += fmt.Sprintf("  l%d: {%s}\n", i, spec)
	}
	f, err := scenario.Parse("routing.yaml", []byte(text))
	require.NoError(t, err)
	return f.Filled()
}

// sendNext makes the next search of an open load, all at one time. Its attempts get the statuses, and any
// further one gets 200. It returns their nodes.
func sendNext(p *load.Plan, now time.Duration, statuses ...int) string {
	s, _ := p.Next()
	r := p.Request(s, now)
	var nodes []string
	for _, status := range append(statuses, 200) {
		r.BeginAttempt(now)
		nodes = append(nodes, r.Node())
		if !r.EndAttempt(now, load.Response{Status: status}) {
			break
		}
	}
	return strings.Join(nodes, " ")
}

func TestRetryTakesTheNextTurn(t *testing.T) {
	p := load.NewPlans(fileWith(t, "burst: 9, retry: {attempts: 9}"), 1, "")[0]
	got := []string{sendNext(p, 0), sendNext(p, 0, 429), sendNext(p, 0), sendNext(p, 0, 429, 429), sendNext(p, 0)}
	require.Equal(t, []string{"c1", "c2 c3", "c4", "c1 c2 c3", "c4"}, got)
}

func TestClientsOfAClosedLoadShareItsTurns(t *testing.T) {
	p := load.NewPlans(fileWith(t, "clients: 4, for: 1s"), 1, "")[0]
	var nodes []string
	for n := range uint64(5) {
		r := p.Request(p.OfClient(2, n), 0)
		r.BeginAttempt(0)
		nodes = append(nodes, r.Node())
	}
	require.Equal(t, []string{"c1", "c2", "c3", "c4", "c1"}, nodes)
}

func TestOpenLoadKeepsItsNodesIfSearchesOvertakeEachOther(t *testing.T) {
	for _, spec := range []string{"burst: 9", "burst: 9, via: balancer", "burst: 9, retry: {attempts: 2}"} {
		p := load.NewPlans(fileWith(t, spec, "burst: 1"), 1, "")[0]
		for _, s := range slices.Backward(all(p)) {
			r := p.Request(s, 0)
			r.BeginAttempt(0)
			require.Equal(t, fmt.Sprint("c", s.Number%4+1), r.Node(), spec)
		}
	}
}

func TestOnlyLoadsBehindTheBalancerShareTurnsAndAvoidedNodes(t *testing.T) {
	const avoiding = "burst: 9, via: balancer, retry: {attempts: 2, avoid: 1s}"
	plans := load.NewPlans(fileWith(t, avoiding, "burst: 9, via: balancer", "burst: 9"), 1, "")
	first, second, apart := plans[0], plans[1], plans[2]
	got := []string{sendNext(first, 0, 0), sendNext(second, 0), sendNext(apart, 0), sendNext(first, 0), sendNext(second, 0)}
	require.Equal(t, []string{"c1 c2", "c3", "c1", "c4", "c2"}, got)
	require.False(t, second.Predictable())
	require.True(t, apart.Predictable())
}

func TestBalancerWithoutCoordinatorsUsesTheDataNodes(t *testing.T) {
	p := plan(t, "burst: 3, via: balancer", 1)
	require.Equal(t, []string{"d1", "d2", "d1"}, []string{sendNext(p, 0), sendNext(p, 0), sendNext(p, 0)})
}

// Many requests are in flight, and their attempts take turns in a random order.
func TestRetryTriesEveryNodeBeforeItReturnsToOne(t *testing.T) {
	for via, nodes := range map[string]int{
		"[c1, c2]": 2, "[c1, c1, c1, c2]": 2, "all": 7, "balancer": 4, "coordinators": 4, "data": 2, "random": 7,
		"{c1: 1000000, c2: 0.000001, c3: 1}": 3,
	} {
		for seed := range uint64(5) {
			random := rand.New(rand.NewPCG(seed, 0))
			p := load.NewPlans(fileWith(t, "burst: 20, retry: {attempts: 20, statuses: [0, 429, 503]}, via: "+via), seed, "")[0]
			var requests []*load.Request
			for _, s := range all(p) {
				requests = append(requests, new(p.Request(s, 0)))
			}
			visited := map[*load.Request][]string{}
			for len(requests) > 0 {
				i := random.IntN(len(requests))
				r := requests[i]
				r.BeginAttempt(0)
				visited[r] = append(visited[r], r.Node())
				if !r.EndAttempt(0, load.Response{Status: []int{0, 429, 503}[random.IntN(3)]}) {
					requests = slices.Delete(requests, i, i+1)
				}
			}
			for _, got := range visited {
				require.Len(t, slices.Compact(slices.Clone(got)), 20, "via %s, seed %d: %v", via, seed, got)
				firstPass := slices.Sorted(slices.Values(got[:nodes]))
				require.Len(t, slices.Compact(firstPass), nodes, "via %s, seed %d: %v", via, seed, got)
			}
		}
	}
}

// Three other searches follow each attempt, so that the turn of a retry is always c1's. The weights
// favor c1 too. A retry thus goes elsewhere only if it passes over the nodes that it has tried.
func TestOnlyA429RetriedAfterAWaitIsNewToABalancer(t *testing.T) {
	type responses = []load.Response
	const weights = "{c1: 1000000, c2: 0.000001}"
	throttled, unavailable, none := load.Response{Status: 429}, load.Response{Status: 503}, load.Response{}
	multi := func(items ...load.Response) responses { return responses{{Status: 200, Items: &items}} }
	rows := []struct {
		name, via, wait string
		responses       responses
		want            string
	}{
		{"balancer", "balancer", "1s", responses{throttled, throttled}, "c1 c1 c1"},
		{"weights", weights, "1s", responses{throttled, throttled}, "c1 c1 c1"},
		{"item of a multi-search", "balancer, searches: 2", "1s", multi(throttled, load.Response{Status: 200}), "c1 c1"},
		{"failover after a 429", weights, "1s", responses{throttled, none}, "c1 c1 c2"},
		{"429 after a failover", "{c1: 1000000, c2: 1, c3: 0.000001}", "1s", responses{none, throttled}, "c1 c2 c1"},
		{"balancer, at once", "balancer", "0s", responses{throttled}, "c1 c2"},
		{"weights, at once", weights, "0s", responses{throttled}, "c1 c2"},
		{"no response", "balancer", "1s", responses{none}, "c1 c2"},
		{"503", "balancer", "1s", responses{unavailable}, "c1 c2"},
		{"items with 503", "balancer, searches: 2", "1s", multi(unavailable, unavailable), "c1 c2"},
		{"list", "[c1, c2, c3, c4]", "1s", responses{throttled}, "c1 c2"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			spec := fmt.Sprintf("burst: 99, via: %s, retry: {attempts: 9, statuses: [0, 429, 503], wait: %s}", row.via, row.wait)
			p := load.NewPlans(fileWith(t, spec), 1, "")[0]
			s, _ := p.Next()
			r := p.Request(s, 0)
			r.BeginAttempt(0)

			nodes := []string{r.Node()}
			for _, response := range row.responses {
				require.True(t, r.EndAttempt(0, response))
				for range 3 {
					sendNext(p, 0)
				}
				r.BeginAttempt(0)
				nodes = append(nodes, r.Node())
			}
			require.Equal(t, row.want, strings.Join(nodes, " "))
		})
	}
}

func TestOtherNodesShareTheSearchesOfADeadOne(t *testing.T) {
	const searches = 6000
	for via, want := range map[string]map[string]float64{
		"[c1, c2, c3, c4]":             {"c1": 1. / 3, "c3": 1. / 3, "c4": 1. / 3},
		"coordinators":                 {"c1": 1. / 3, "c3": 1. / 3, "c4": 1. / 3},
		"{c1: 3, c2: 6, c3: 1, c4: 2}": {"c1": 3. / 6, "c3": 1. / 6, "c4": 2. / 6},
	} {
		for _, avoid := range []string{"0s", "1m"} {
			spec := fmt.Sprintf("burst: %d, via: %s, retry: {attempts: 2, statuses: [0], avoid: %s}", searches, via, avoid)
			p := load.NewPlans(fileWith(t, spec), 1, "")[0]
			served := map[string]float64{}
			for _, s := range all(p) {
				r := p.Request(s, 0)
				for r.BeginAttempt(0); r.Node() == "c2" && r.EndAttempt(0, load.Response{}); {
					r.BeginAttempt(0)
				}
				served[r.Node()] += 1. / searches
			}
			require.InDeltaMapValues(t, want, served, 0.02, spec)
		}
	}
}

func TestAvoidedNodeGetsNoSearch(t *testing.T) {
	type search struct {
		at       time.Duration
		statuses []int
		nodes    string
	}
	const later = 10 * time.Second
	for _, row := range []struct {
		name, via, down string
		searches        []search
	}{
		{"until the time is over", "[c1, c2]", "", []search{{0, []int{0}, "c1 c2"}, {later - 1, nil, "c2"}, {later, nil, "c1"}}},
		{"not after a response", "[c1, c2]", "", []search{{0, []int{429}, "c1 c2"}, {0, nil, "c1"}}},
		{"not even a retry of a 429", "[c1, c2]", "", []search{{0, []int{0, 429}, "c1 c2 c2"}}},
		{"unless all are avoided", "[c1, c2]", "", []search{{0, []int{0, 0}, "c1 c2 c1"}, {0, nil, "c2"}}},
		{"also after a last attempt", "[c1, c2, c3]", "", []search{{0, []int{429, 429, 0}, "c1 c2 c3"}, {0, nil, "c1"}, {0, nil, "c2"}, {0, nil, "c1"}}},
		{"from a pinned client", "c2", "", []search{{0, []int{0}, "c2 c3"}, {0, []int{429, 0}, "c3 c3 c4"}, {0, nil, "c4"}, {later, nil, "c2"}}},
		{"nor does one that is taken down", "c1", "c2", []search{{0, []int{0}, "c1 c3"}}},
	} {
		p := load.NewPlans(fileWith(t, "burst: 9, retry: {attempts: 3, avoid: 10s}, via: "+row.via), 1, row.down)[0]
		for i, s := range row.searches {
			require.Equal(t, s.nodes, sendNext(p, s.at, s.statuses...), "%s: search %d", row.name, i)
		}
	}
}

func TestTimeoutAvoidsANodeAndCancellationDoesNot(t *testing.T) {
	for keys, want := range map[string]string{
		"retry: {attempts: 2, avoid: 1m, timeout: 1s}":      "c2",
		"retry: {attempts: 2, avoid: 1m}, cancel_after: 1s": "c1",
	} {
		p := load.NewPlans(fileWith(t, "burst: 2, via: c1, "+keys), 1, "")[0]
		s, _ := p.Next()
		r := p.Request(s, 0)
		r.BeginAttempt(0)
		if r.EndAttempt(time.Second, load.Response{Disconnected: true}) {
			r.BeginAttempt(time.Second)
			require.Empty(t, r.FailedOverFrom(), "a slow node is not away")
		}
		require.Equal(t, want, sendNext(p, 2*time.Second), keys)
	}
}

func TestAttemptsOnTheirWayStillReachAFailedNode(t *testing.T) {
	const latency = 250 * time.Millisecond
	f, err := scenario.Parse("far.yaml", []byte(`
cluster: {managers: 1, data: 2, latency: 250ms}
load: {l: {burst: 9, via: d1, retry: {attempts: 2, avoid: 1m}}}`))
	require.NoError(t, err)
	p := load.NewPlans(f.Filled(), 1, "")[0]
	send := func(at time.Duration) *load.Request {
		s, _ := p.Next()
		r := p.Request(s, at)
		r.BeginAttempt(r.Arrives)
		return &r
	}
	first := send(0)
	first.EndAttempt(first.Arrives, load.Response{})
	require.Equal(t, "d1", send(2*latency-time.Millisecond).Node())
	require.Equal(t, "d2", send(2*latency+time.Millisecond).Node())
}
