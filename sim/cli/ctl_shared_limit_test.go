package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCtlLimitSetsASharedLimit(t *testing.T) {
	t.Parallel()
	c := startControlled(t, "--nodes", "1")
	for _, row := range []struct{ arguments, want string }{
		{"1 --shared-limit 5", `created group "g" with node_limit 1 and shared_limit 5 for the whole group`},
		{"2", `group "g" has node_limit 2 and shared_limit 5 for the whole group`},
		{"0 --shared-limit 3 --by username", `group "g" has shared_limit 3 for each user`},
		{"none --shared-limit 4", `group "g" has shared_limit 4 for each user`},
		{"none", `group "g" has no limit: its shared_limit of 4 was removed too`},
		{"0 --shared-limit 2", `group "g" has shared_limit 2 for the whole group`},
	} {
		code, out, errs := c.try("limit g " + row.arguments)
		require.Zero(t, code, errs)
		require.Equal(t, row.want+"\n", out)
	}

	version := c.ctl("status").Node("m1").Published
	for _, row := range []struct{ line, want string }{
		{"limit g 1 --shared-limit 0", "limit GROUP none"},
		{"limit g 1 --shared-limit -1", "at least 1"},
		{"limit g 1 --shared-limit 1.5", "a whole number"},
		{"limit g 1 --shared-limit none", "limit GROUP none"},
		{"limit g 1 --shared-limit=", "a whole number"},
		{"limit g -1 --shared-limit 1", ""},
		{"limit g 1 --shared-limit 99999999999", "shared_limit"},
		{"burst --shared-limit 1", "burst does not take --shared-limit"},
		{"load --shared-limit 1", "load does not take --shared-limit"},
		{"status --shared-limit 1", "status does not take --shared-limit"},
		{"kill m1 --shared-limit 1", "kill does not take --shared-limit"},
	} {
		code, _, errs := c.try(row.line)
		require.Equal(t, exitUsage, code, row.line)
		require.Contains(t, strings.Join(strings.Fields(errs), " "), row.want)
	}
	require.Equal(t, version, c.ctl("status").Node("m1").Published, "nothing has changed")
}

func TestCtlLimitRejectsASharedLimitThatTheProfileLacks(t *testing.T) {
	t.Parallel()
	c := startControlled(t, "--nodes", "1", "--profile", "reviewed")
	code, _, errs := c.try("limit g 1 --shared-limit 5")
	require.Equal(t, exitUsage, code, errs)
	require.Contains(t, errs, "shared_limit")
	require.Empty(t, c.ctl("status").Groups)
}
