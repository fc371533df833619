package control_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/node"
)

func TestFaultSaysWhenTheClusterNoticesIt(t *testing.T) {
	const slow, fast = node.DetectOpenSearch, node.DetectFast
	for _, row := range []struct {
		name      string
		detection node.FailureDetection
		command   string
		request   control.Request
		want      string
	}{
		{"pause", slow, "pause", control.Request{Node: "m2"}, "the cluster takes about 33 s to notice such a fault"},
		{"pause of the leader", slow, "pause", control.Request{Node: "leader"}, "another leader, and about 64 s in all to remove the old one"},
		{"partition of the leader", slow, "partition", control.Request{Sides: [][]string{{"leader"}}}, "about 64 s in all"},
		{"partition of the leader from one follower", slow, "partition", control.Request{Sides: [][]string{{"leader"}, {"m2"}}}, "about 33 s"},
		{"fast detection", fast, "pause", control.Request{Node: "m2"}, "the cluster takes about 5 s to notice such a fault"},
		{"pause of all", slow, "pause", control.Request{Node: "all"}, "no other node is running, so none will notice it"},
		{"partition", slow, "partition", control.Request{Sides: [][]string{{"m3"}}}, "the cluster takes about 33 s to notice such a fault"},
		{"partition of followers", slow, "partition", control.Request{Sides: [][]string{{"m2"}, {"m3"}}}, "the cluster will not notice it"},
	} {
		t.Run(row.name, func(t *testing.T) {
			withScripted(t, func(t *testing.T, c *scripted) {
				s := c.do(row.command, row.request)
				history := c.History()
				history.Now++ // The clock has stood still since the fault began.
				for where, lines := range map[string][]string{
					"output": s.Effects, "status": {s.Faults[0].Notice}, "log": c.logAfter(0),
					"running load": history.EventsSince(0), "later load": history.FaultsAt(history.Now),
				} {
					require.Contains(t, strings.Join(lines, "\n"), row.want, where)
					require.Equal(t, strings.Contains(row.want, "64 s"), strings.Contains(strings.Join(lines, "\n"), "64 s"), where)
				}
			}, func(c *control.Controller) { c.ShowDetection(row.detection) })
		})
	}
}
