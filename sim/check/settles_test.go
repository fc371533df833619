package check_test

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestOnlyAFaultExcusesTheLossOfAName(t *testing.T) {
	const joined, later = 5 * time.Minute, 10 * time.Minute
	type events = []history.Event
	during := func(f history.Fault, from, to time.Duration) events {
		return events{{Kind: history.FaultBegin, Fault: f, At: from}, {Kind: history.FaultEnd, Fault: f, At: to}}
	}
	atJoin := func(f history.Fault) events { return during(f, joined, joined+5*time.Second) }
	latency := func(d time.Duration) history.Fault {
		return history.Fault{Kind: history.LinkChange, Nodes: "c1|m1", Latency: d}
	}
	of := func(number int, kind string, at time.Duration) history.Event {
		return history.Event{Kind: kind, Node: "c1", Incarnation: number, At: at}
	}
	stall := func(number int, kind string) history.Event {
		e := of(number, kind, joined+time.Second)
		e.Fault = history.NodeStalled.On("c1")
		return e
	}
	paused := history.NodePaused.On("c1")

	for _, c := range []struct {
		name    string
		events  events
		stopped int
		want    check.Verdict
	}{
		{"no fault", nil, 1, check.Failed},
		{"partition", atJoin(history.Fault{Kind: history.LinkLoss, Nodes: "c1|m1"}), 1, check.Passed},
		{"pause", atJoin(paused), 1, check.Passed},
		{"starved gossip", atJoin(history.GossipFault.On("c1")), 1, check.Passed},
		{"high latency", atJoin(latency(time.Second)), 1, check.Passed},
		{"low latency", atJoin(latency(50 * time.Millisecond)), 1, check.Failed},
		{"pause that ended long before", during(paused, 0, time.Minute), 1, check.Failed},
		{"pause that began long after", during(paused, later, later+10*time.Millisecond), 1, check.Failed},
		{"pause of another node", atJoin(history.NodePaused.On("d1")), 1, check.Failed},
		{"slow shards", atJoin(history.ShardsFault.On("c1")), 1, check.Failed},
		{"slow grants", atJoin(history.FaultKind(probe.SharedGrant).On("c1")), 1, check.Failed},
		{"slow releases", atJoin(history.FaultKind(probe.SharedReturn).On("c1")), 1, check.Failed},
		{
			"pause at an earlier join",
			append(atJoin(paused), of(1, history.NodeCrashed, 6*time.Minute), of(3, history.NodeStarted, later)),
			3, check.Failed,
		},
		{"leave", events{stall(1, history.FaultBegin), stall(1, history.FaultEnd)}, 1, check.Passed},
		{"the earlier one withdraws", events{stall(1, history.FaultBegin)}, 1, check.Failed},
		{"the later one withdraws", events{stall(2, history.FaultBegin)}, 2, check.Passed},
		{"the later one runs on", nil, 2, check.Failed},
	} {
		t.Run(c.name, func(t *testing.T) {
			all := append(events{of(1, history.NodeStarted, 0), of(2, history.NodeStarted, joined)}, c.events...)
			all = append(all, of(c.stopped, history.NodeStopped, later+time.Minute))
			slices.SortStableFunc(all, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
			r := runCheck(wlm.Switches{}, scenario.Settles, all, &check.Facts{Settle: &check.Settle{Bound: 2, Took: 1}})
			require.Equal(t, c.want, r.Verdict, r.Message)
		})
	}
}
