package control

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/outcome"
)

func TestSearchesNameEachOutcomeWithItsCauses(t *testing.T) {
	type counts = map[outcome.Outcome]int
	for want, given := range map[string]counts{
		"0 served, 0 throttled, 0 errors":                                   {},
		"2 served, 8 throttled (429: over the node limit), 0 errors":        {outcome.Served: 2, outcome.NodeLimit: 8},
		"0 served, 1 throttled (429), 2 rejected (429), 1 error":            {outcome.Throttled: 1, outcome.Rejected: 2, outcome.Failed: 1},
		"1 served in full, 2 timed out, 0 throttled, 0 errors, 3 in flight": {outcome.Served: 1, outcome.TimedOut: 2, outcome.InFlight: 3},
		"0 served in full, 1 served with partial results, 2 timed out without a shard failure, 0 throttled, 0 errors": {
			outcome.PartialTimedOut: 1, outcome.TimedOut: 2,
		},
		"0 served, 6 throttled (429: 3 over the node limit, 2 over the shared limit, 1 for another or an unknown reason), 0 errors": {
			outcome.NodeLimit: 3, outcome.SharedLimit: 2, outcome.Throttled: 1,
		},
		"0 served, 0 throttled, 3 rejected (429: 1 over a resource limit, 2 from a full thread pool), 0 errors": {
			outcome.Contended: 1, outcome.FullPool: 2,
		},
		"0 served, 0 throttled, 6 errors (3 got no response, 2 got status 503, 1 got another or an unknown error)": {
			outcome.NoResponse: 3, outcome.Status503: 2, outcome.Failed: 1,
		},
	} {
		var c outcome.Counts
		for o, n := range given {
			c.By[o] = n
		}
		require.Equal(t, want, searchesOf(c).String())
	}
}
