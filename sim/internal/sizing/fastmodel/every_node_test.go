package fastmodel_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Four searches without a node arrive while d2 is at its limit and the search pool of d1 is full. One that reaches d1
// also counts on d2, which requests a shared permit for it. If the owner is another node, the search has to resume on
// the full pool. The seed decides the coordinators and the owner.
func TestFullPoolRejectsASearchThatCountsOnEveryNodeUnlessItIsMonitored(t *testing.T) {
	dir := t.TempDir()
	trace := "time,node,index,took\n0s,d2,logs,10s\n" + strings.Repeat("500ms,,logs,10ms\n", 4) + "20s,d1,logs,10ms\n"
	require.NoError(t, os.WriteFile(filepath.Join(dir, "trace.csv"), []byte(trace), 0o600))

	rejected := map[string]int{}
	for _, mode := range []string{"enforced", "monitor"} {
		path := filepath.Join(dir, mode+".yaml")
		require.NoError(t, os.WriteFile(path, []byte(`
cluster: {managers: 1, data: 2, workers: 1, queue: 5, placement: balanced, indices: {busy: {shards: 1}, logs: {shards: 1}}}
groups: {g: {node_limit: 1, shared_limit: 10, resiliency_mode: `+mode+`}}
load:
  replay: {group: g, trace: trace.csv, via: trace}
  blocker: {index: busy, burst: 6, via: m1, takes: 1s}`), 0o600))
		f, err := scenario.Read(path)
		require.NoError(t, err)
		f.Load[0].Via = scenario.Via{Word: load.ViaTraceOrEveryNode}

		for seed := range uint64(20) {
			r, err := fastmodel.Run(f, seed)
			require.NoError(t, err)
			rejected[mode] += r.Searches.Rejected
		}
	}
	require.Positive(t, rejected["enforced"])
	require.Zero(t, rejected["monitor"])
}
