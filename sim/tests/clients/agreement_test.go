package clients_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// testAgreement writes pages from the files in testdata/agreement, and saves what the terminal has shown beside each
// page. js/agreement.test.mjs checks that the pages say the same, and runs their replay commands.
func testAgreement(t *testing.T, wlmsim string) {
	browser, err := exec.LookPath("chromium")
	require.NoError(t, err)
	files, err := filepath.Abs(filepath.Join("testdata", "agreement"))
	require.NoError(t, err)
	pages := t.TempDir()

	with := func(line string, more ...string) []string { return append(strings.Fields(line), more...) }
	const explore = "explore step-expect.yaml --preemptions-anywhere 0 --set"
	for name, args := range map[string][]string{
		"violated":   with(explore, "about=see --schedule x"),
		"unobserved": with(explore, "explore.observe={third: third.status}"),
		"two-goals":  with("size two-goals.yaml --seeds 1..2 --set groups.reports.node_limit=1,2,4 --goal carts.p95<900ms --goal pages.p95<500ms"),
		"generated":  with("size many-users.yaml --seeds 1..2 --goal carts.throttled<5%"),
		"sixteen":    with("run sixteen.yaml --set groups.shop.node_limit=1,2"),
		"partial":    with("run partial.yaml"),
		"slow-link":  with("run slow-link.yaml"),
		"timeout":    with("run large.yaml --timeout 20ms"),
		"same-title": with("run same-title.yaml --seeds 1..2 --set groups.shop.node_limit=1,2,3,4,5,6"),
		"untried":    with("run already-down.yaml --seeds 1..3"),
	} {
		dir := filepath.Join(pages, name)
		write := command(t, wlmsim, slices.Concat(args, []string{"--out", dir})...)
		write.Dir = files
		out, _ := write.CombinedOutput() // Any verdict has a page.
		require.FileExists(t, filepath.Join(dir, "index.html"), "%s", out)
		require.NoError(t, os.WriteFile(filepath.Join(dir, "terminal.txt"), out, 0o666))
	}
	runJSTests(t, "agreement.test.mjs", "WLMSIM_PAGES="+pages, "WLMSIM_CHROMIUM="+browser, "WLMSIM_BINARY="+wlmsim, "WLMSIM_FILES="+files)
}
