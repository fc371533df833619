package cli

import (
	"io/fs"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

// The README promises a failing schedule, for the bug that its Go test shows.
func TestManualReadmeExplorationFails(t *testing.T) {
	testenv.Slow(t)
	readme, err := fs.ReadFile(repository, "README.md")
	require.NoError(t, err)
	line := regexp.MustCompile(`(?m)^wlmsim explore .*$`).FindString(string(readme))
	require.Contains(t, failingCommands, line)
	output := runManualCommand(t, newReaderDir(t, string(readme)), line)
	require.Contains(t, output, "is counted against DEFAULT_WORKLOAD_GROUP")
}
