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

func TestOnlyAFaultExcusesASecondReadyNode(t *testing.T) {
	const ms, joined, ready = time.Millisecond, 5 * time.Minute, 5*time.Minute + 2*time.Second
	type events = []history.Event
	during := func(f history.Fault, from, length time.Duration) events {
		return events{{Kind: history.FaultBegin, Fault: f, At: from}, {Kind: history.FaultEnd, Fault: f, At: from + length}}
	}
	atJoin := func(f history.Fault) events { return during(f, joined, 5*time.Second) }
	latency := func(d time.Duration) history.Fault {
		return history.Fault{Kind: history.LinkChange, Nodes: "c1|m1", Latency: d}
	}
	of := func(number int, kind string, at time.Duration) history.Event {
		return history.Event{Kind: kind, Node: "c1", Incarnation: number, At: at}
	}
	paused := history.NodePaused.On("c1")

	for _, c := range []struct {
		name   string
		events events
		want   check.Verdict
	}{
		{"no fault", nil, check.Failed},
		{"partition", atJoin(history.Fault{Kind: history.LinkLoss, Nodes: "c1|m1"}), check.Passed},
		{"pause", atJoin(paused), check.Passed},
		{"starved gossip", atJoin(history.GossipFault.On("c1")), check.Passed},
		{"high latency", atJoin(latency(time.Second)), check.Passed},
		{"low latency", atJoin(latency(50 * ms)), check.Failed},
		{"brief pause", during(paused, joined, 600*ms), check.Failed},
		{"two brief pauses", slices.Concat(during(paused, joined, 600*ms), during(paused, joined+601*ms, 600*ms)), check.Passed},
		{"brief pause on a slow link", slices.Concat(during(paused, joined, 600*ms), atJoin(latency(100*ms))), check.Passed},
		{"pause that ended long before", during(paused, 0, time.Minute), check.Failed},
		{"pause that began afterwards", during(paused, ready+ms, time.Minute), check.Failed},
		{"pause of another node", atJoin(history.NodePaused.On("d1")), check.Failed},
		{"slow shards", atJoin(history.ShardsFault.On("c1")), check.Failed},
		{"slow grants", atJoin(history.FaultKind(probe.SharedGrant).On("c1")), check.Failed},
		{"slow releases", atJoin(history.FaultKind(probe.SharedReturn).On("c1")), check.Failed},
		{"a node reports a stall", atJoin(history.NodeStalled.On("c1")), check.Failed},
		{"the earlier one crashes afterwards", events{of(1, history.NodeCrashed, ready+ms)}, check.Failed},
		{
			"pause at an earlier join",
			append(atJoin(paused), of(3, history.NodeStarted, 2*joined), of(3, history.NamesakeReady, 2*ready)),
			check.Failed,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			all := events{of(1, history.NodeStarted, 0), of(2, history.NodeStarted, joined), of(2, history.NamesakeReady, ready)}
			all = append(all, c.events...)
			slices.SortStableFunc(all, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
			r := runCheck(wlm.Switches{}, scenario.Settles, all, &check.Facts{Settle: &check.Settle{Bound: 2, Took: 1}})
			require.Equal(t, c.want, r.Verdict, r.Message)
		})
	}
}
