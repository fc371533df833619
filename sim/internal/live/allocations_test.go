package live_test

import (
	"net/http"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

// The count covers three nodes and the client, for ten hits from six shards. Heartbeats and probes
// add to it, and on a starved machine they fall into every series of searches. So searches are counted
// singly, and the lower quartile is taken.
func TestAllocationsPerSearchOverHTTP(t *testing.T) {
	testenv.Slow(t)
	if testenv.Race() {
		t.Skip("the race detector changes the number of allocations")
	}
	const limit = 640
	c := up(t, filepath.Join(t.TempDir(), "data"))
	defer c.Close()
	p := newPoster(c)
	defer p.client.CloseIdleConnections()
	counts := make([]float64, 120)
	for i := range counts {
		counts[i] = testing.AllocsPerRun(1, func() {
			status, err := p.search("")
			require.NoError(t, err)
			require.Equal(t, http.StatusOK, status)
		})
	}
	slices.Sort(counts)
	perSearch := counts[len(counts)/4]
	t.Logf("%.0f allocations per search", perSearch)
	require.Less(t, perSearch, float64(limit))
}
