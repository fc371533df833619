//go:build unix

package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

func TestIgnoredSettingGetsANote(t *testing.T) {
	testenv.Slow(t)
	data := t.TempDir()
	for _, row := range []struct {
		name, setting string
		noted         bool
	}{
		{"new cluster", "monitor_only", false},
		{"restart", "enabled", true},
		{"restart without the flag", "", false},
	} {
		t.Run(row.name, func(t *testing.T) {
			flags := []string{"--nodes", "1", "--data-dir", data}
			if row.setting != "" {
				flags = append(flags, "--setting", "wlm.workload_group.mode="+row.setting)
			}
			c := startControlled(t, flags...)
			require.Equal(t, row.noted, strings.Contains(c.log(), "note: --setting is ignored"), c.log())
			_, status, _ := c.try("status --format json")
			require.Contains(t, status, "monitor_only")
		})
	}
}

func TestNodeSaysThatOnlyANewClusterUsesSetting(t *testing.T) {
	// The node prints the note, and then stops because it has no cluster to join.
	_, _, log := command("node", "--name", "m1", "--data-dir", t.TempDir(), "--setting", "wlm.workload_group.mode=enabled")
	require.Contains(t, log, "note: --setting is ignored")
}
