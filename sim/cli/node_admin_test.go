package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/live"
)

func TestAdminLocksDownACluster(t *testing.T) {
	t.Parallel()
	secrets, file := t.TempDir(), filepath.Join(t.TempDir(), "load.yaml")
	require.NoError(t, os.WriteFile(file, []byte("cluster: {managers: 1, data: 1}\nload: {a: {user: carol, every: 100ms, for: 8760h}}"), 0o600))
	// For --secure, a directory with only stray files is empty.
	for _, stray := range []string{".DS_Store", ".gitignore", "Thumbs.db"} {
		require.NoError(t, os.WriteFile(filepath.Join(secrets, stray), nil, 0o600))
	}
	c := startControlled(t, "--secure", secrets, "--admin", "ops", "--processes", "--scenario", file)
	c.login = []string{"--secure", secrets}
	c.ctl("status --user ops")
	for _, url := range []string{c.Control, c.Nodes[0].URL} {
		_, _, errs := c.try("status --user bob --control " + url)
		require.Contains(t, errs, "no permissions for")
	}
	bobs, err := (&secureFlags{dir: secrets}).readPassword("bob")
	require.NoError(t, err)
	_, _, errs := c.try("status --user ops --password " + bobs)
	require.Contains(t, errs, "Unauthorized")

	served := regexp.MustCompile(`[1-9]\d* served`)
	awaitWhileRunning(t, c.process, func() bool { return served.MatchString(c.log()) })
	if runtime.GOOS == "linux" {
		line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", c.Nodes[0].PID))
		require.NoError(t, err)
		require.NotContains(t, string(line), "gossip-key")
	}
}

func TestOffLoopbackWantsAdmins(t *testing.T) {
	for _, admins := range [][]string{nil, {"ops"}} {
		for address, local := range map[string]bool{"127.0.0.1:0": true, "0.0.0.0:0": false} {
			var log strings.Builder
			(&nodeFlags{users: "users.yaml", admins: admins}).warnWithoutAdmins(&log, address)
			err := (&upControl{allowFaults: true}).checkFaults(&live.Options{HTTP: address}, admins)
			exposed := admins == nil && !local
			require.Equal(t, exposed, log.Len() > 0)
			require.Equal(t, exposed, err != nil)
		}
	}
}
