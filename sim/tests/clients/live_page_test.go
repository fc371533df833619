package clients_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestLivePage runs js/live.test.mjs in Chromium, on a cluster of three processes.
func TestLivePage(t *testing.T) {
	installed(t)
	browser, err := exec.LookPath("chromium")
	require.NoError(t, err, "the live page is tested in Chromium: apt-get install chromium")
	// A write stays pending during the accessibility checks, which can take longer than the default timeout.
	// Fast failure detection removes a paused node within seconds.
	c := up(t, "--allow-faults", "--processes", "--failure-detection", "fast", "--setting", "cluster.publish.timeout=10m")
	submitted := up(t, "--allow-faults", "--nodes", "1", "--profile", "submitted")
	file := filepath.Join(t.TempDir(), "load.yaml")
	require.NoError(t, os.WriteFile(file, []byte("cluster: {managers: 1, data: 6}\nload: {victim: {via: d2, every: 200ms, for: 1h}}"), 0o666))
	loaded := up(t, "--allow-faults", "--scenario", file)
	runJSTests(t, "live.test.mjs", "WLMSIM_CHROMIUM="+browser,
		"WLMSIM_URL="+c.urls[0], "WLMSIM_SUBMITTED_URL="+submitted.urls[0],
		"WLMSIM_SCENARIO_URL="+loaded.urls[0])
}

// TestLivePageOnItsOwnClusters runs js/live_up.test.mjs in Chromium. Those tests start and restart wlmsim up themselves.
func TestLivePageOnItsOwnClusters(t *testing.T) {
	installed(t)
	browser, err := exec.LookPath("chromium")
	require.NoError(t, err, "the live page is tested in Chromium: apt-get install chromium")
	runJSTests(t, "live_up.test.mjs", "WLMSIM_CHROMIUM="+browser, "WLMSIM_BINARY="+program(t))
}
