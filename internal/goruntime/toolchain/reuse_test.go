package toolchain_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/toolchain/toolchaintest"
)

// The manual repeats the flags of Toolchain.Command, so that a user's tests reuse what make has compiled. If the two
// differ, everything still works, but Go compiles it all again.
func TestFlagsInTheManualReuseTheBuildOfMake(t *testing.T) {
	if testing.Short() {
		t.Skip("builds wlmsim")
	}
	t.Setenv("GOFLAGS", "")
	t.Setenv("CGO_ENABLED", "1") // The reader's shell does not inherit the 0 that make gives this test.
	installed := toolchaintest.NeedOverlay(t)
	dir := t.TempDir()
	if installed.Copied || strings.Contains(dir, " ") {
		t.Skip("the manual says that its flags work neither with a downloaded toolchain nor in a path with a space")
	}
	clone, err := filepath.Abs("../../..")
	require.NoError(t, err)
	require.NoError(t, os.Symlink(clone, filepath.Join(dir, "wlmsim")))

	const world = "github.com/wlmsim/wlmsim/sim/internal/world"
	bin := filepath.Join(dir, "bin")
	outputOf(t, installed.Command(t.Context(), "build", "-o", filepath.Join(bin, "wlmsim"), "../../../cmd/wlmsim"))
	builtByMake := outputOf(t, installed.Command(t.Context(), "list", "-export", "-f", "{{.BuildID}}", world))

	setUp := shellBlock(t, "tutorial-race.md", "## 1. Create a module") +
		shellBlock(t, "performance.md", "### A quicker first Go test")
	inNewModule := func(command string) string {
		c := exec.CommandContext(t.Context(), "sh", "-ec", "rm -rf limiter\n"+setUp+command)
		c.Dir = dir
		c.Env = append(c.Environ(), "GOWORK=", "PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"))
		return outputOf(t, c)
	}

	const advice = `give "A quicker first Go test" in docs/performance.md the flags of Toolchain.Command`
	require.Equal(t, "false", inNewModule("go list -f '{{.Stale}}' "+world), advice)
	// The cache may also hold a build with other flags, such as those that make used before a change.
	require.Equal(t, builtByMake, inNewModule("go list -export -f '{{.BuildID}}' "+world), advice)
	require.Contains(t, inNewModule("go env GOFLAGS"), "-vet=off", "go test would analyze every dependency, which make has not done")
}

// shellBlock returns the first block of shell commands after a heading of a page in docs.
func shellBlock(t *testing.T, page, heading string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../../docs", page))
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(text), "\n"+heading+"\n")
	_, rest, _ := strings.Cut(section, "```sh\n")
	block, _, found := strings.Cut(rest, "```")
	require.True(t, found, "%s has no commands under %q", page, heading)
	return block
}

func outputOf(t *testing.T, c *exec.Cmd) string {
	t.Helper()
	var stderr strings.Builder
	c.Stderr = &stderr
	out, err := c.Output()
	require.NoError(t, err, "%v\n%s", c, &stderr)
	return strings.TrimSpace(string(out))
}
