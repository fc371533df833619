package fastmodel_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// engset returns the share of requests that find all permits held, if each of some clients offers
// the given ratio of service time to think time.
func engset(clients, permits int, ratio float64) float64 {
	term, sum := 1.0, 1.0
	for held := 1; held <= permits; held++ {
		term *= ratio * float64(clients-held) / float64(held)
		sum += term
	}
	return term / sum
}

// overSeeds adds up the searches of 40 clients that share four permits.
func overSeeds(t *testing.T, seeds uint64, think, length string) result.Searches {
	f, err := scenario.Parse("clients.yaml", fmt.Appendf(nil, `cluster: {coordinators: 1, latency: 0s}
groups: {g: {node_limit: 4}}
load: {a: {group: g, clients: 40, takes: 300ms, size: 0, think: %s, for: %s}}`, think, length))
	require.NoError(t, err)
	var runs []result.Searches
	for seed := range seeds {
		r, err := fastmodel.Run(f, seed)
		require.NoError(t, err)
		runs = append(runs, r.Searches)
	}
	return result.Together(runs)
}

// Engset's formula depends only on the mean think time, which is 5s in each row.
func TestIndependentClientsFollowEngset(t *testing.T) {
	if testing.Short() {
		t.Skip("slow and sequential")
	}
	for _, think := range []string{"{mean: 5s}", "{p50: 4412ms, p99: 14121ms}", "{min: 3s, alpha: 2.5}"} {
		s := overSeeds(t, 4, think, "20m")
		require.InDelta(t, engset(40, 4, 0.3/5), s.Share(s.Refused), 0.008, think)
	}
}

// In their first second, 40 clients that think for 5s on average send 8 searches, not a wave of 40.
func TestIndependentClientsHaveTheirRateFromTheStart(t *testing.T) {
	const seeds = 200
	for _, think := range []string{"{mean: 5s}", "{p50: 5s, p99: 5001ms}", "{p50: 4412ms, p99: 14121ms}", "{min: 3s, alpha: 2.5}"} {
		require.InDelta(t, 8, float64(overSeeds(t, seeds, think, "1s").Sent)/seeds, 0.8, think)
	}
	require.Equal(t, 40, overSeeds(t, 1, "5s", "1s").Sent)
}

func TestIndependentClientsAreTheSameInBothEngines(t *testing.T) {
	runs := inBothEngines(t, `cluster: {managers: 1, data: 1, latency: 0s}
groups: {g: {node_limit: 2}}
load: {a: {group: g, via: d1, clients: 20, takes: 300ms, size: 0, think: {mean: 2s}, from: 1s, for: 20s}}`)
	fast, full := runs["fast model"].Searches, runs["full simulation"].Searches
	require.Positive(t, fast.Refused)
	require.Equal(t, []int{fast.Sent, fast.Refused}, []int{full.Sent, full.Refused})
}
