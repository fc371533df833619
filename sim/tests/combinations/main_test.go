//go:debug randseednop=0

package combinations

import (
	"bytes"
	"cmp"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/cli"
)

// asCommand is set in the environment of a test binary that is to act as wlmsim. It does not begin
// with WLMSIM_, because worker processes do not inherit such variables.
const asCommand = "COMBINATIONS_AS_WLMSIM"

// collectOften is set in the environment of a test binary that is to collect garbage about 200 times as
// often as wlmsim does. A binary that WLMSIM_BINARY selects ignores it.
const collectOften = "COMBINATIONS_COLLECT_OFTEN"

func TestMain(m *testing.M) {
	if os.Getenv(asCommand) != "" {
		os.Exit(cli.Main(""))
	}
	os.Exit(m.Run())
}

// binary returns the path of the wlmsim under test. It skips the test if that has no exact seeds.
func binary(t *testing.T) string {
	t.Helper()
	testenv.Slow(t)
	other := os.Getenv("WLMSIM_BINARY")
	if other == "" && !exact.Enabled {
		t.Skip("make test-full runs this")
	}
	self, err := os.Executable()
	require.NoError(t, err)
	return cmp.Or(other, self)
}

// wlmsim returns a command that runs wlmsim in dir, as a user would who has set no variable.
func wlmsim(t *testing.T, dir string, args ...string) *exec.Cmd {
	t.Helper()
	return commandIn(dir, binary(t), args...)
}

func commandIn(dir, program string, args ...string) *exec.Cmd {
	c := exec.Command(program, args...)
	c.Dir = dir
	c.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "WLMSIM_") })
	c.Env = append(c.Env, asCommand+"=1")
	return c
}

// output runs a command and returns its standard output. Any verdict is accepted, but not an error
// of usage or a crash.
func output(t *testing.T, c *exec.Cmd) []byte {
	t.Helper()
	var stderr bytes.Buffer
	c.Stderr = &stderr
	out, err := c.Output()
	const passed, failed, inconclusive = 0, 1, 3
	require.Contains(t, []int{passed, failed, inconclusive}, c.ProcessState.ExitCode(), "%s: %v\n%s", c, err, &stderr)
	return out
}
