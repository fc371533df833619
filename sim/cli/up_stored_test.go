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

func TestRestartDeletesOnlyTheGroupsOfADemonstration(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	const groups = "/_wlm/workload_group"
	flags := []string{"--nodes", "1", "--allow-faults", "--data-dir", t.TempDir()}
	c := startControlled(t, flags...)
	request := func(method, url, body string) {
		code, text := c.send(method, url, body)
		require.Equal(t, 200, code, text)
	}
	// The demonstrations of 0.20.0 marked their groups with this CPU limit, and a copy has it too.
	create := func(name string) {
		request("PUT", c.Nodes[0].URL+groups, `{"name": "`+name+`", "resiliency_mode": "soft", "resource_limits": {"cpu": 0.00997}}`)
	}
	namesAfterKill := func() (names []string) {
		require.NoError(t, c.process.Process.Kill())
		require.Error(t, c.process.Wait())
		c = startControlled(t, flags...)
		for _, g := range c.ctl("status").Groups {
			names = append(names, g.Name)
		}
		return names
	}

	create("wlmsim-demo2")
	request("POST", c.Control+"/_wlmsim/ctl/demo/uncounted-429s", "")
	require.Len(t, c.ctl("status").DemoGroups(), 2)
	require.Equal(t, []string{"wlmsim-demo2"}, namesAfterKill())

	request("POST", c.Control+"/_wlmsim/ctl/demo/uncounted-429s", "")
	c.ctl("heal")
	request("DELETE", c.Nodes[0].URL+groups+"/wlmsim-demo", "")
	create("wlmsim-demo")
	require.Equal(t, []string{"wlmsim-demo", "wlmsim-demo2"}, namesAfterKill())
}
