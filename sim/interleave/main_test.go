package interleave_test

import (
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

func TestMainMakesPlainGoTestWork(t *testing.T) {
	needHooks(t)
	if testing.Short() {
		t.Skip("builds test binaries")
	}
	t.Parallel()
	goCache, err := exec.Command("go", "env", "GOCACHE").Output()
	require.NoError(t, err)
	cache := t.TempDir()
	shell := func(script string) (string, error) {
		c := plainCommand("sh", "-c", script)
		c.Env = append(c.Env, "XDG_CACHE_HOME="+cache, "GOCACHE="+strings.TrimSpace(string(goCache)))
		out, err := c.CombinedOutput()
		return string(out), err
	}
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
	assert.Contains(t, third, "interleave.Main has not built this test")
}
