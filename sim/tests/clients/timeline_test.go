package clients_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// eventful has two users, two groups and two coordinators, a shared limit, a registration lag and a crash.
const eventful = `cluster: {managers: 1, data: 2}
groups: {g: {node_limit: 1, shared_limit: 1}}
steps:
  - {at: 1s, search: a, user: alice, group: g, via: d1, takes: 3s, every: 100ms, times: 2}
  - {at: 2s, search: b, user: bob, group: g, via: d1}
  - {at: 2s, delay: applier.published, node: d2, for: 2s}
  - {at: 2s, put_group: late, node_limit: 1, by: username}
  - {at: 3s, search: c, user: bob, group: late, via: d2, takes: 2s, every: 100ms, times: 2}
  - {at: 4500ms, crash: d2, for: 1s}
`

// simultaneous has more rows at one instant than a page shows.
const simultaneous = `cluster: {managers: 1, data: 1, latency: 1ms}
groups: {g: {node_limit: 1}}
load: {web: {group: g, burst: 100, from: 1s, takes: 1s}}
`

// testTimeline writes the pages of two runs and an exploration, and runs js/timeline.test.mjs on them.
func testTimeline(t *testing.T, wlmsim string) {
	browser, err := exec.LookPath("chromium")
	require.NoError(t, err)
	pages := t.TempDir()
	fileWith := func(name, text string) string {
		path := filepath.Join(pages, name)
		require.NoError(t, os.WriteFile(path, []byte(text), 0o666))
		return path
	}
	for kind, args := range map[string][]string{
		"eventful":     {"run", fileWith("eventful.yaml", eventful)},
		"simultaneous": {"run", fileWith("simultaneous.yaml", simultaneous)},
		"explored":     {"explore", "scenarios/explore/the-registration-lag.yaml", "--profile", "submitted", "--preemptions", "1"},
	} {
		write := command(t, wlmsim, append(args, "--out", filepath.Join(pages, kind))...)
		write.Dir = root
		out, _ := write.CombinedOutput() // The page is wanted whatever the verdict is.
		require.FileExists(t, filepath.Join(pages, kind, "index.html"), "%s", out)
	}
	runJSTests(t, "timeline.test.mjs", "WLMSIM_PAGES="+pages, "WLMSIM_CHROMIUM="+browser)
}
