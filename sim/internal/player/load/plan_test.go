package load_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func plan(t *testing.T, spec string, seed uint64) *load.Plan {
	t.Helper()
	f, err := scenario.Parse("plan.yaml", []byte(`
cluster: {managers: 1, data: 2}
users: {alice: [analyst, ops]}
load: {l: {index: logs, `+spec+`}}
`))
	require.NoError(t, err)
	f = f.Filled()
	return load.NewPlan(f, &f.Load[0], seed)
}

func all(p *load.Plan) (searches []load.Planned) {
	for s, more := p.Next(); more; s, more = p.Next() {
		searches = append(searches, s)
	}
	return searches
}

func TestAPlanHasTheSearchesNodesAndRetriesOfALoad(t *testing.T) {
	p := plan(t, "user: alice, every: 100ms, for: 1s, via: [d2, m1], retry: {attempts: 3, wait: 100ms, factor: 2}", 1)
	searches := all(p)
	require.Len(t, searches, 10)
	require.Equal(t, load.Planned{
		Number: 3, At: 300 * time.Millisecond, User: "alice", Roles: []string{"analyst", "ops"}, Index: "logs", ServiceTime: -1,
	}, searches[3])
	require.Equal(t, []string{"d2", "m1", "d2", "m1"}, []string{p.Node(0, 1), p.Node(0, 2), p.Node(0, 3), p.Node(1, 1)})
	require.True(t, p.Again(429, 2))
	require.False(t, p.Again(429, 3), "no attempt is left")
	require.False(t, p.Again(503, 1), "the status is not listed")
	second, _, _ := p.Trip(0, 2)
	third, _, _ := p.Trip(0, 3)
	require.Equal(t, []time.Duration{100 * time.Millisecond, 200 * time.Millisecond}, []time.Duration{second, third})
	require.False(t, plan(t, "burst: 1", 1).Again(429, 1), "there is no retry")
}

func TestTheSeedDeterminesAPlan(t *testing.T) {
	const spec = "rate: 100/s, for: 2s, via: random, takes: {mean: 50ms}"
	first := all(plan(t, spec, 1))
	require.NotEmpty(t, first)
	require.Equal(t, first, all(plan(t, spec, 1)))
	require.NotEqual(t, first, all(plan(t, spec, 2)))
}

func TestAPlanHasTheServiceTimeOfItsLoad(t *testing.T) {
	for text, want := range map[string]load.Planned{
		"":                      {ServiceTime: -1},
		", takes: 5ms":          {ServiceTime: 5 * time.Millisecond},
		", takes: {mean: 50ms}": {ServiceTime: -1, Service: cluster.ServiceTime{Distribution: cluster.Exponential, Mean: 50 * time.Millisecond}},
	} {
		s := all(plan(t, "burst: 1"+text, 1))[0]
		require.Equal(t, want.ServiceTime, s.ServiceTime, text)
		require.Equal(t, want.Service, s.Service, text)
	}
}

func usersOf(p *load.Plan) (users []string) {
	for _, s := range all(p) {
		users = append(users, s.User)
	}
	return users
}

func TestTheUsersOfAPlanTakeTurns(t *testing.T) {
	for _, spec := range []string{"every: 1s, for: 5s", "burst: 5, via: d1", "burst: 5, via: data"} {
		got := usersOf(plan(t, "users: 3, "+spec, 1))
		require.Equal(t, []string{"user-1", "user-2", "user-3", "user-1", "user-2"}, got, spec)
	}
}

func TestMixedBurstReachesARoundRobinInAnyOrder(t *testing.T) {
	const bursts = 600
	orders := map[string]int{}
	for burst := range slices.Chunk(usersOf(plan(t, "users: 3, burst: 3, every: 1s, for: 600s", 1)), 3) {
		require.ElementsMatch(t, []string{"user-1", "user-2", "user-3"}, burst)
		orders[strings.Join(burst, " ")]++
	}
	require.Len(t, orders, 6)
	for order, count := range orders {
		require.InDelta(t, bursts/6, count, 35, order) // four standard deviations
	}
}

func TestClientsOfAClosedLoadHaveDifferentSearches(t *testing.T) {
	p := plan(t, "clients: 3, for: 1s", 1)
	seen := map[uint64]bool{}
	for client := range uint64(3) {
		for n := range uint64(4) {
			number := p.OfClient(client, n).Number
			require.False(t, seen[number])
			seen[number] = true
		}
	}
}

func TestNodeNames(t *testing.T) {
	f, err := scenario.Parse("plan.yaml", []byte("cluster: {managers: 2, data: 3}"))
	require.NoError(t, err)
	require.Equal(t, []string{"m1", "m2", "d1", "d2", "d3"}, f.Filled().NodeNames())
}
