package clients_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// fullPool has a search pool that rejects most searches, unless a low limit throttles them first.
const fullPool = `cluster: {managers: 1, data: 2, workers: 2, queue: 2}
groups: {g: {node_limit: 2, by: username}}
load:
  web: {users: 3, group: g, via: d1, rate: 30/s, for: 10s, takes: {mean: 100ms}}
`

// testHeadlines writes the pages of known bugs and of a sizing, and runs js/headlines.test.mjs on them.
func testHeadlines(t *testing.T, wlmsim string) {
	browser, err := exec.LookPath("chromium")
	require.NoError(t, err)
	pages := t.TempDir()
	withPool := filepath.Join(pages, "pool.yaml")
	require.NoError(t, os.WriteFile(withPool, []byte(fullPool), 0o666))
	for kind, args := range map[string][]string{
		"review": {
			"run", "--profile", "submitted,reviewed",
			"scenarios/lag/a-rejection-survives-a-change-of-the-counters.yaml",
			"scenarios/lag/the-limit-holds-before-the-counters-exist.yaml",
			"scenarios/principal/a-principal-stays-on-its-coordinator.yaml",
			"scenarios/principal/a-comma-does-not-merge-users.yaml",
		},
		"explored": {
			"explore", "scenarios/explore/the-registration-lag.yaml", "--profile", "submitted",
			"--preemptions", "1", "--preemptions-anywhere", "0", "--set", "expect=[]", "--set", "under={}",
		},
		"size": {"size", withPool, "--set", "groups.g.node_limit=1,3,none"},
	} {
		write := command(t, wlmsim, append(args, "--out", filepath.Join(pages, kind))...)
		write.Dir = root
		out, err := write.Output()
		require.NoError(t, err, "%s", out)
		require.NoError(t, os.WriteFile(filepath.Join(pages, kind+".txt"), out, 0o666))
	}
	runJSTests(t, "headlines.test.mjs", "WLMSIM_PAGES="+pages, "WLMSIM_CHROMIUM="+browser)
}
