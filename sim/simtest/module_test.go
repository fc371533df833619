package simtest_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/goruntime/toolchain"
	"github.com/wlmsim/wlmsim/internal/goruntime/toolchain/toolchaintest"
)

// otherModule returns the go.mod of a module that requires this one, given this module's
// go.mod. It has the same requirements, as after go mod tidy.
func otherModule(root, own string) string {
	return strings.Replace(own, "module github.com/wlmsim/wlmsim\n", "module example.org/client\n", 1) +
		"\nrequire github.com/wlmsim/wlmsim v0.0.0\n\nreplace github.com/wlmsim/wlmsim => " + root + "\n"
}

func readFile(t *testing.T, name string) string {
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	return string(text)
}

// testInOtherModule runs go test, with the overlay and -trimpath, in a module outside the checkout
// that has the given files. It returns the output.
func testInOtherModule(t *testing.T, files map[string]string) (string, error) {
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	toolchaintest.NeedOverlay(t)
	compiler, err := toolchain.Find(t.Context(), "go", root)
	require.NoError(t, err)
	require.NoError(t, compiler.PatchForTests(t.Context(), filepath.Join(root, "bin", "_overlay")))

	own := readFile(t, "../../go.mod")
	files["go.mod"] = otherModule(root, own)
	files["go.sum"] = readFile(t, "../../go.sum")
	// Outside a workspace, -trimpath would make Go compile all of our packages again.
	files["go.work"] = fmt.Sprintf("%suse .\nuse %q\n", regexp.MustCompile(`(?m)^go .*\n`).FindString(own), root)
	dir := filepath.Join(t.TempDir(), "races")
	require.NoError(t, os.Mkdir(dir, 0o700))
	for name, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}

	command := compiler.SharedCommand(t.Context(), "test", "-vet=off")
	command.Dir = dir
	// A workspace can need modules that no build of wlmsim has downloaded, so the proxy stays on.
	command.Env = append(command.Env, "GOWORK="+filepath.Join(dir, "go.work"))
	out, err := command.CombinedOutput()
	return string(out), err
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
	require.Regexp(t, `failed: never default > 0\s+forbidden outcome is possible`, out)
	require.Contains(t, out, "go test -count=1 -run '^TestKnownBug$' example.org/client")
	require.Regexp(t, `preempted at applier/applier.go:\d+`, out)
	require.FileExists(t, filepath.Join(dir, "testdata", "wlmsim", "TestKnownBug.yaml"))
	out, err = tested("TestKnownBug")
	require.Error(t, err, out)
	require.Contains(t, out, "An earlier run of the test saved this failure in testdata/wlmsim/TestKnownBug.yaml")
}
