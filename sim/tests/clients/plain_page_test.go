package clients_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// throttledBurst fails under its limit of 1, and passes under a limit of 3.
const throttledBurst = `cluster: {nodes: 1}
groups: {g: {node_limit: 1}}
load: {app: {group: g, burst: 3, takes: 1s}}
expect: [load.app.throttled == 0]
`

// TestPagesWithoutScripts serves reports under a Content-Security-Policy, and runs js/plain.test.mjs on them.
func TestPagesWithoutScripts(t *testing.T) {
	installed(t)
	browser, err := exec.LookPath("chromium")
	require.NoError(t, err, "the pages are tested in Chromium: apt-get install chromium")
	wlmsim, pages := program(t), t.TempDir()
	file := filepath.Join(pages, "<i>burst.yaml")
	require.NoError(t, os.WriteFile(file, []byte(throttledBurst), 0o666))
	for kind, args := range map[string][]string{
		"failed": {"run", file, "--set", "groups.g.node_limit=3,1"},
		"bug":    {"run", "scenarios/principal/a-comma-does-not-merge-users.yaml", "--profile", "submitted"},
		"size":   {"size", file, "--set", "groups.g.node_limit=1,3", "--goal", "app.throttled < 1%"},
	} {
		write := command(t, wlmsim, append(args, "--out", filepath.Join(pages, kind))...)
		write.Dir = root
		out, _ := write.CombinedOutput() // One of them fails, as it should.
		require.FileExists(t, filepath.Join(pages, kind, "index.html"), "%s", out)
	}
	writeStoppedPage(t, wlmsim, pages)

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", r.URL.Query().Get("policy"))
		http.FileServer(http.Dir(pages)).ServeHTTP(w, r)
	}))
	defer server.Close()
	runJSTests(t, "plain.test.mjs", "WLMSIM_PAGES_URL="+server.URL, "WLMSIM_CHROMIUM="+browser)
}
