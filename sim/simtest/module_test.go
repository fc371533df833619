package simtest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/exact"
)

// otherModule returns the go.mod of a module that requires this one, given this module's
// go.mod. It has the same requirements, as after go mod tidy.
func otherModule(root, own string) string {
	return strings.Replace(own, "module github.com/wlmsim/wlmsim\n", "module example.org/client\n", 1) +
		"\nrequire github.com/wlmsim/wlmsim v0.0.0\n\nreplace github.com/wlmsim/wlmsim => " + root + "\n"
}

// Another module that imports only this package can build and run its tests, with no
// modules other than those that this one requires.
func TestAModuleThatOnlyImportsSimtest(t *testing.T) {
	if testing.Short() || exact.Enabled {
		t.Skip("it tests another binary")
	}
	if strings.Contains(os.Getenv("GOFLAGS"), "-overlay") {
		t.Skip("needs a normal build: make test-plain")
	}

	otherTest, err := os.ReadFile("testdata/client/client_test.go")
	require.NoError(t, err)
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	own, err := os.ReadFile(filepath.Join(root, "go.mod"))
	require.NoError(t, err)
	sums, err := os.ReadFile(filepath.Join(root, "go.sum"))
	require.NoError(t, err)
	dir := t.TempDir()
	for name, text := range map[string]string{"go.mod": otherModule(root, string(own)), "go.sum": string(sums), "client_test.go": string(otherTest)} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}

	inModule := func(name string, args ...string) (string, error) {
		command := exec.CommandContext(t.Context(), name, args...)
		command.Dir = dir
		command.Env = append(os.Environ(), "GOPROXY=off", "GOWORK=off", "GOTOOLCHAIN=local")
		out, err := command.CombinedOutput()
		return string(out), err
	}

	binary := filepath.Join(dir, "client.test.exe") // linked once for all runs
	out, err := inModule("go", "test", "-vet=off", "-c", "-ldflags=-s", "-o", binary)
	require.NoError(t, err, out)
	tested := func(pattern string) (string, error) {
		return inModule(binary, "-test.v", "-test.run", pattern, "-rapid.checks=10")
	}

	out, err = tested("TestClient|TestPasses|TestGenerated")
	require.NoError(t, err, out)
	for _, name := range []string{"TestClient", "TestPasses", "TestGenerated"} {
		require.Contains(t, out, "--- PASS: "+name+" ")
	}

	// With a known bug, the test fails. The command to repeat it is for that package, and the
	// fail file is in its testdata.
	out, err = tested("TestKnownBug")
	require.Error(t, err, out)
	require.Contains(t, out, "never default > 0 failed: forbidden outcome is possible")
	require.Contains(t, out, "go test -count=1 -run '^TestKnownBug$' example.org/client")
	require.Regexp(t, `preempted at applier/applier.go:\d+`, out)
	require.FileExists(t, filepath.Join(dir, "testdata", "wlmsim", "TestKnownBug.yaml"))
	out, err = tested("TestKnownBug")
	require.Error(t, err, out)
	require.Contains(t, out, "reproduced from the fail file testdata/wlmsim/TestKnownBug.yaml")
}
