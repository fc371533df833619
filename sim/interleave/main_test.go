package interleave_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// plainCommand returns a command in which go has no overlay, and the flags of the normal
// builds in .ci/run, whose cache it then shares.
func plainCommand(name string, args ...string) *exec.Cmd {
	c := exec.Command(name, args...)
	for _, variable := range os.Environ() {
		if !strings.HasPrefix(variable, "WLMSIM_") {
			c.Env = append(c.Env, variable)
		}
	}
	c.Env = append(c.Env, "GOFLAGS=-gcflags=all=-dwarf=false -vet=off", "CGO_ENABLED=")
	return c
}

// plainShell starts a parallel test that builds test binaries. It returns a function that runs a
// script, and the user cache directory of the scripts.
func plainShell(t *testing.T) (shell func(script string) (string, error), cache string) {
	needHooks(t)
	if testing.Short() {
		t.Skip("builds test binaries")
	}
	t.Parallel()
	goCache, err := exec.Command("go", "env", "GOCACHE").Output()
	require.NoError(t, err)
	cache = t.TempDir()
	return func(script string) (string, error) {
		c := plainCommand("sh", "-c", script)
		c.Env = append(c.Env, "XDG_CACHE_HOME="+cache, "GOCACHE="+strings.TrimSpace(string(goCache)))
		out, err := c.CombinedOutput()
		return string(out), err
	}, cache
}

func TestMainMakesPlainGoTestWork(t *testing.T) {
	shell, cache := plainShell(t)
	find := func(label, out string) string {
		m := regexp.MustCompile(label + `: (.*)`).FindStringSubmatch(out)
		require.NotNil(t, m, "no %s in:\n%s", label, out)
		return m[1]
	}

	first, err := shell("go test -v ./testdata/plain")
	require.Error(t, err, first)
	require.Contains(t, first, "--- PASS: TestOrdinary")
	require.Contains(t, first, "preempted before atomic.StoreInt32 at counter/counter.go:8")
	if runtime.GOOS == "linux" { // where the variable above selects the cache
		assert.Contains(t, first, "interleave: building this test with hooks")
	}

	replay := find("replay", first)
	require.Regexp(t, `^WLMSIM_SCHEDULE='[^']+' go test -count=1 -run '\^TestLostUpdate\$' \S+/testdata/plain$`, replay)
	second, err := shell(replay + " -v -run .")
	require.Error(t, err, second)
	assert.Contains(t, second, "found in schedule 2\n")
	assert.Equal(t, find("explored", first), find("explored", second))
	assert.NotEqual(t, find("order", first), find("order", second))
	assert.NotEqual(t, find("number", first), find("number", second))

	if runtime.GOOS == "linux" { // the tests must not pass on other code than the user has built
		overlay := filepath.Join(cache, "overlay.json")
		require.NoError(t, os.WriteFile(overlay, []byte("{}"), 0o600))
		out, _ := shell("go test -overlay " + overlay + " ./testdata/plain")
		assert.Contains(t, out, "cannot keep the flag -overlay")
	}

	// Without the go command, the other tests still run.
	third, err := shell("go test -v -exec 'env PATH=' ./testdata/plain")
	require.Error(t, err, third)
	assert.Contains(t, third, "--- PASS: TestOrdinary")
	assert.Contains(t, third, "interleave has not built this test")
}

func TestEnableKeepsTestMainCoverageAndCaching(t *testing.T) {
	shell, dir := plainShell(t)
	profile := filepath.Join(dir, "cover.out")
	goTest := func(input string) (string, error) {
		return shell("SUITE_INPUT=" + input + " go test -v -coverprofile " + profile + " ./testdata/suite")
	}

	first, err := goTest(dir) // No earlier run has had this input.
	require.NoError(t, err, first)
	assert.Regexp(t, `(?s)setup\n.*no failure found.*teardown\n`, first)
	assert.Equal(t, 1, strings.Count(first, "setup\n"), first)
	assert.Equal(t, 1, strings.Count(first, "teardown\n"), first)
	assert.NotRegexp(t, `warning|\(cached\)`, first)
	assert.Contains(t, first, "coverage: 50.0% of statements")
	covered, err := os.ReadFile(profile)
	require.NoError(t, err)
	assert.Regexp(t, `suite.go:7\.\S+ 1 1\n.*suite.go:10\.\S+ 1 0\n`, string(covered))

	second, err := goTest(dir)
	require.NoError(t, err, second)
	assert.Contains(t, second, "(cached)")

	// Only the second process reads the input, and the cache must still depend on it.
	for input, want := range map[string]string{"fail": "an ordinary failure", "leak": "found unexpected goroutines"} {
		out, err := goTest(input)
		require.Error(t, err, out)
		assert.Contains(t, out, want)
		assert.Equal(t, 1, strings.Count(out, "teardown\n"), out)
	}
}

func TestMainExitsOnFailureAndLeavesNoGoroutine(t *testing.T) {
	shell, dir := plainShell(t)
	binary := filepath.Join(dir, "suite.test")
	out, err := shell("go test -c -o " + binary + " ./testdata/suite")
	require.NoError(t, err, out)

	out, err = shell("SUITE_USES_MAIN=1 " + binary)
	require.NoError(t, err, out)
	assert.Contains(t, out, "warning: testing the current source of github.com/wlmsim/wlmsim/sim/interleave/testdata/suite")

	out, err = shell("cd " + dir + " && SUITE_USES_MAIN=1 " + binary)
	require.Error(t, err, out)
	assert.Contains(t, out, "must run inside its module. For a binary that builds nothing, use go test -c -overlay")

	out, err = shell("SUITE_USES_MAIN=1 SUITE_INPUT=fail " + binary)
	require.Error(t, err, out)
	assert.Contains(t, out, "an ordinary failure")
}

func TestEnableRunsTheTestsOfItsProcessOrFails(t *testing.T) {
	shell, dir := plainShell(t)
	const named = "suite.go suite_test.go nightly_test.go"

	if runtime.GOOS == "linux" {
		out, err := shell("cd testdata && go test suite/" + strings.ReplaceAll(named, " ", " suite/"))
		require.Error(t, err, out)
		assert.Contains(t, out, "a nightly failure")
		assert.Contains(t, out, "-run '^TestNightly$' "+named+"\n")
	}

	// This binary cannot see the command line that has built it.
	binary := filepath.Join(dir, "suite.test")
	out, err := shell("cd testdata/suite && go test -c -o " + binary + " " + named + " && " + binary)
	require.Error(t, err, out)
	assert.Contains(t, out, "--- FAIL: TestNightly")
	assert.Contains(t, out, "cannot tell which files")

	// Nor does a binary know that an overlay has added one of its files.
	nightly, err := os.ReadFile("testdata/suite/nightly_test.go")
	require.NoError(t, err)
	added, overlay := filepath.Join(dir, "added.go"), filepath.Join(dir, "overlay.json")
	require.NoError(t, os.WriteFile(added, bytes.TrimPrefix(nightly, []byte("//go:build nightly")), 0o600))
	require.NoError(t, os.WriteFile(overlay, fmt.Appendf(nil, `{"Replace": {"added_test.go": %q}}`, added), 0o600))
	out, err = shell("cd testdata/suite && go test -c -ldflags=-s -overlay " + overlay + " -o " + binary + " && " + binary)
	require.Error(t, err, out)
	assert.Contains(t, out, "the new binary would lack TestNightly\n")
}

func TestBenchmarksWithHooksSaySo(t *testing.T) {
	shell, _ := plainShell(t)
	for pattern, warnings := range map[string]int{"NONE": 1, "'^$'": 0} {
		out, err := shell("go test -bench . -benchtime 1x -run " + pattern + " ./testdata/suite")
		require.NoError(t, err, out)
		assert.Contains(t, out, "BenchmarkIncrement")
		assert.Equal(t, warnings, strings.Count(out, "warning: the benchmarks run with hooks"), out)
	}
}

// This package's own tests have the overlay, and call neither Enable nor Main.
func TestBenchmarksWithTheOverlaySaySo(t *testing.T) {
	needHooks(t)
	out, err := exec.Command(os.Args[0], "-test.run=^$", "-test.bench=NONE").CombinedOutput()
	require.NoError(t, err, string(out))
	assert.Contains(t, string(out), "warning: the benchmarks run with hooks")
}

func TestMainWorksInAMainPackage(t *testing.T) {
	shell, _ := plainShell(t)
	out, err := shell("go test -count=1 -v ./testdata/command.v2")
	require.NoError(t, err, out)
	assert.Contains(t, out, "no failure found")
}
