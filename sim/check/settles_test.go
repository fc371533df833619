package check_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestOnlyAFaultExcusesTheLossOfAName(t *testing.T) {
	const joined = 5 * time.Minute
	lasting := func(f history.Fault, until time.Duration) []history.Event {
		return []history.Event{{Kind: history.FaultBegin, Fault: f}, {Kind: history.FaultEnd, Fault: f, At: until}}
	}
	leave := history.Event{Kind: history.FaultBegin, Node: "c1", Incarnation: 1, Fault: history.NodeStalled.On("c1")}

	for _, c := range []struct {
		name   string
		faults []history.Event
		want   check.Verdict
	}{
		{"no fault", nil, check.Failed},
		{"partition", lasting(history.Fault{Kind: history.LinkLoss, Nodes: "c1|m1"}, joined), check.Passed},
		{"pause", lasting(history.NodePaused.On("c1"), joined), check.Passed},
		{"pause that ended long before", lasting(history.NodePaused.On("c1"), time.Minute), check.Failed},
		{"pause of another node", lasting(history.NodePaused.On("d1"), joined), check.Failed},
		{"slow shards", lasting(history.ShardsFault.On("c1"), joined), check.Failed},
		{"leave", []history.Event{leave}, check.Passed},
	} {
		t.Run(c.name, func(t *testing.T) {
			all := append([]history.Event{{Kind: history.NodeStarted, Node: "c1", Incarnation: 1}}, c.faults...)
			all = append(all,
				history.Event{Kind: history.NodeStarted, Node: "c1", Incarnation: 2, At: joined},
				history.Event{Kind: history.NodeStopped, Node: "c1", Incarnation: 1, At: joined + time.Minute})
			r := runCheck(wlm.Switches{}, scenario.Settles, all, &check.Facts{Settle: &check.Settle{Bound: 2, Took: 1}})
			require.Equal(t, c.want, r.Verdict, r.Message)
		})
	}
}
