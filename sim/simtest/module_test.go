package simtest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// otherModule returns the go.mod of a module that requires this one, given this module's
// go.mod. It has the same requirements, as after go mod tidy.
func otherModule(root, own string) string {
	return strings.Replace(own, "module github.com/wlmsim/wlmsim\n", "module example.org/client\n", 1) +
		"\nrequire github.com/wlmsim/wlmsim v0.0.0\n\nreplace github.com/wlmsim/wlmsim => " + root + "\n"
}

const otherTest = `package client_test

import (
	"net/http"
	"testing"

	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"pgregory.net/rapid"
)

func TestClient(t *testing.T) {
	simtest.Run(t, simtest.Options{Scenario: "cluster: {managers: 1, data: 1}"}, func(c *simtest.Cluster) {
		response, err := c.Client().Get(c.URL("m1") + "/logs/_search")
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != http.StatusOK {
			t.Error(response.Status)
		}
	})
}

func TestPasses(t *testing.T) {
	simtest.Explore(t, simtest.Exploration{Scenario: lag, Preemptions: new(1), Anywhere: new(0)})
}

func TestKnownBug(t *testing.T) {
	simtest.Explore(t, simtest.Exploration{Scenario: lag, Preemptions: new(1), Anywhere: new(0), Set: []string{"switches.missing_counters=default_group"}})
}

func TestGenerated(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := string(scenario.Print(simtest.Explorations().Draw(t, "file")))
		simtest.Explore(t, simtest.Exploration{Scenario: text, Schedules: 5})
	})
}

const lag = ` + "`" + lag + "`\n"

// Another module that imports only this package can build and run its tests, with no
// modules other than those that this one requires.
func TestAModuleThatOnlyImportsSimtest(t *testing.T) {
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	own, err := os.ReadFile(filepath.Join(root, "go.mod"))
	require.NoError(t, err)
	sums, err := os.ReadFile(filepath.Join(root, "go.sum"))
	require.NoError(t, err)
	dir := t.TempDir()
	for name, text := range map[string]string{"go.mod": otherModule(root, string(own)), "go.sum": string(sums), "client_test.go": otherTest} {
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

	// With a known bug, the test fails. The command to repeat it is for that module, and the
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
