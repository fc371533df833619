package fastmodel_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Six searches of a second reach d1 together, and a node admits two. Whether they are retried, and
// whether d1 is down, they must never get the permits of a second node.
func TestPinnedClientsUseOneNode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	dir := t.TempDir()
	trace := "time,node\n" + strings.Repeat("0s,d1\n", 6) + "5s,d2\n10s,d3\n"
	require.NoError(t, os.WriteFile(filepath.Join(dir, "trace.csv"), []byte(trace), 0o600))
	for _, arrivals := range []string{"trace: trace.csv, via: trace", "burst: 6, via: d1"} {
		for down, steps := range map[string]string{"": "[]", "d1": "[{at: 1s, crash: d1}]"} {
			path := filepath.Join(dir, "pinned.yaml")
			require.NoError(t, os.WriteFile(path, []byte(`
cluster: {managers: 1, data: 3, indices: {logs: {shards: 1, replicas: 2, takes: 1s}}}
groups: {g: {node_limit: 2}}
load: {l: {group: g, from: 20s, retry: {attempts: 4, wait: 50ms, statuses: [0, 429]}, `+arrivals+`}}
steps: `+steps), 0o600))
			f, err := scenario.Read(path)
			require.NoError(t, err)
			fast, err := fastmodel.RunContext(t.Context(), f, 1, fastmodel.Options{Down: down})
			require.NoError(t, err)
			full, err := world.Run(f, world.Options{Seed: new(uint64(1))})
			require.NoError(t, err)
			for engine, s := range map[string][2]int{
				"fast model": {fast.Searches.Refused, fast.Searches.Failed}, "full simulation": {full.Searches.Refused, full.Searches.Failed},
			} {
				require.Equal(t, [2]int{4, 0}, s, "throttled and failed in the %s with %s, down: %q", engine, arrivals, down)
			}
		}
	}
}
