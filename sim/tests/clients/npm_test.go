package clients_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// js is the folder of the npm client's tests and of its lock file.
const js = "js"

// installed installs the npm packages of the lock file unless they are there.
func installed(t *testing.T) {
	t.Helper()
	for _, name := range []string{"@opensearch-project/opensearch", "playwright-core", "axe-core"} {
		if _, err := os.Stat(filepath.Join(js, "node_modules", filepath.FromSlash(name))); err != nil {
			install := command(t, "npm", "ci")
			install.Dir = js
			out, err := install.CombinedOutput()
			require.NoError(t, err, "npm ci: %s", out)
			return
		}
	}
}

// passedTest matches the lines that Node.js prints in the TAP format for a test that has passed.
var passedTest = regexp.MustCompile(`(?m)^# Subtest: .*\nok .*\n(  .*\n)*`)

// runJSTests runs a file of tests in js, with additional environment variables. Its report leaves out
// the tests that have passed, so that a failure is still there if a CI service cuts the log.
func runJSTests(t *testing.T, file string, env ...string) {
	t.Helper()
	run := command(t, "node", "--test", "--test-reporter=tap", file)
	run.Dir = js
	run.Env = append(os.Environ(), env...)
	out, err := run.CombinedOutput()
	require.NoError(t, err, "%s", passedTest.ReplaceAll(out, nil))
	require.Regexp(t, `(?m)^# pass [1-9]`, string(out), "no test ran")
}

// TestTheNpmClient runs js/client.test.mjs against a live cluster. The client
// comes from the lock file.
func TestTheNpmClient(t *testing.T) {
	installed(t)
	c := up(t, "--query-group-alias")
	runJSTests(t, "client.test.mjs", "WLMSIM_URLS="+strings.Join(c.urls, ","))
}

// A lock file that names hosts would send others to them for downloads.
func TestTheLockFileNamesNoHost(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(js, "package-lock.json"))
	require.NoError(t, err)
	require.NotContains(t, string(text), "resolved")
	require.NotContains(t, string(text), "://")
	require.Contains(t, string(text), `"integrity"`)
}
