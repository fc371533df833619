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
	for _, count := range []int{scenario.MaxShownErrors, scenario.MaxShownErrors + 1} {
		path := filepath.Join(t.TempDir(), "f.yaml")
		require.NoError(t, os.WriteFile(path, []byte("steps:\n"+strings.Repeat("  - {at: 1s, search: 1}\n", count)), 0o666))
		code, out, log := command("run", path, "--format", "github")
		require.Equal(t, exitUsage, code)
		require.Equal(t, scenario.MaxShownErrors, strings.Count(out, "must be a string"))
		require.Equal(t, scenario.MaxShownErrors, strings.Count(out, "::error "))
		require.Equal(t, scenario.MaxShownErrors, strings.Count(log, "must be a string"))
		require.Equal(t, count > scenario.MaxShownErrors, strings.Contains(log, "and 1 more"))
	}
}
