package cli

import (
	"fmt"
	"net/http"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// write sends a change to the first node, which must accept it.
func (c *controlled) write(method, path, body string) {
	c.t.Helper()
	status, text := c.send(method, c.Nodes[0].URL+path, body)
	require.Equal(c.t, http.StatusOK, status, text)
}

// printed returns the standard output of a ctl command that must succeed.
func (c *controlled) printed(line string) string {
	c.t.Helper()
	code, out, errs := c.try(line)
	require.Zero(c.t, code, errs)
	return out
}

func TestLeftoverInjectedFailureIsShownAlsoAfterARestart(t *testing.T) {
	t.Parallel()
	const note = `An injected failure of kind "throttle" is in force`
	flags := []string{"--nodes", "1", "--allow-faults", "--data-dir", t.TempDir()}
	c := startControlled(t, flags...)
	require.NotContains(t, c.printed("status")+c.printed("heal"), "injected")
	c.write(http.MethodPut, "/_wlmsim/throttle", "{}")
	c.awaitLogged(note)
	c.interrupt()

	c = startControlled(t, append(flags, "--processes")...)
	c.awaitLogged(note)
	require.Contains(t, c.printed("heal"), note)
	require.Contains(t, c.printed("status"), "send DELETE /_wlmsim/throttle")
	code, out, errs := c.try("burst --takes 1ms")
	require.Zero(t, code, errs)
	require.Contains(t, out, "10 throttled")
	require.Contains(t, errs, note)

	c.write(http.MethodDelete, "/_wlmsim/throttle", "")
	c.awaitLogged(`the injected failure of kind "throttle" has ended`)
	require.NotContains(t, c.printed("status")+c.printed("heal"), "injected")
}

func TestBurstWarnsOfAnInjectedFailureThatItUsesUp(t *testing.T) {
	t.Parallel()
	c := startControlled(t, "--nodes", "1")
	c.write(http.MethodPut, "/_wlmsim/throttle", `{"next": 3}`)
	_, out, errs := c.try("burst --takes 1ms")
	require.Contains(t, out, "3 throttled")
	require.Contains(t, errs, "It ends after it has affected 3 more searches")
}

func TestLogHasEachChangeOfAModeHoweverBrief(t *testing.T) {
	t.Parallel()
	c := startControlled(t, "--nodes", "1", "--processes")
	c.printed("limit g 2")
	setMode := func(mode string) {
		c.write(http.MethodPut, "/_cluster/settings", `{"persistent": {"wlm.workload_group.mode": "`+mode+`"}}`)
	}
	for _, mode := range []string{"monitor", "enforced", "soft"} {
		c.write(http.MethodPut, "/_wlm/workload_group/g", `{"resiliency_mode": "`+mode+`"}`)
	}
	for _, mode := range []string{"disabled", "enabled", "enabled", "monitor_only"} {
		setMode(mode)
	}

	c.awaitLogged("is now monitor_only")
	want := []string{
		`group "g": resiliency_mode is now monitor, in which a limit is not enforced`,
		`group "g": resiliency_mode is now enforced instead of monitor`,
		"the setting wlm.workload_group.mode is now disabled, so no limit is enforced",
		"the setting wlm.workload_group.mode is now enabled",
		"the setting wlm.workload_group.mode is now monitor_only, so no limit is enforced",
	}
	require.Equal(t, want, regexp.MustCompile(`(group "g": resiliency_|the setting wlm).*`).FindAllString(c.log(), -1))
	_, history := c.send(http.MethodGet, c.Control+"/_wlmsim/ctl/history", "")
	for _, change := range want {
		require.Contains(t, history, fmt.Sprintf("%q", change))
	}
	require.Contains(t, c.printed("status"), "group \"g\": 2 per node; not enforced, since wlm.workload_group.mode is monitor_only\n")
}

func TestCtlStatusHasTheRolesAlsoOfNodesThatAreDown(t *testing.T) {
	both := []cluster.Role{cluster.Manager, cluster.Data}
	status := &control.Status{Nodes: []control.NodeStatus{
		{Name: "m1", Roles: both, State: control.Running, Report: &control.Report{}},
		{Name: "c1", Roles: []cluster.Role{cluster.CoordinatingOnly}, State: control.Running, Report: &control.Report{}},
		{Name: "m2", Roles: both, State: control.Killed},
	}}
	require.Contains(t, statusText(status, 80), "\nroles of m1 and m2: cluster_manager, data\nroles of c1: coordinating_only\n")
}
