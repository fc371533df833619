package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestOnlyStandardErrorSaysThatAFileHasMoreErrors(t *testing.T) {
	for _, count := range []int{scenario.MaxFaults, scenario.MaxFaults + 1} {
		path := filepath.Join(t.TempDir(), "f.yaml")
		require.NoError(t, os.WriteFile(path, []byte("steps:\n"+strings.Repeat("  - {at: 1s, search: 1}\n", count)), 0o666))
		code, out, log := command("run", path, "--format", "github")
		require.Equal(t, exitUsage, code)
		require.Equal(t, scenario.MaxFaults, strings.Count(out, "must be a string"))
		require.Equal(t, scenario.MaxFaults, strings.Count(out, "::error "))
		require.Equal(t, scenario.MaxFaults, strings.Count(log, "must be a string"))
		require.Equal(t, count > scenario.MaxFaults, strings.Contains(log, "and 1 more"))
	}
}
