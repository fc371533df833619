package check_test

import (
	"context"
	"os"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// unrelatedPartition opens the time windows of all excuses, and affects neither m1 nor d1.
var unrelatedPartition = history.Event{Kind: history.FaultBegin, Fault: history.Fault{Kind: history.LinkLoss, Nodes: "c1|c2"}}

func slowLink(sides history.Sides, latency time.Duration) history.Event {
	return history.Event{Kind: history.FaultBegin, Fault: history.Fault{Kind: history.LinkChange, Nodes: sides, Latency: latency}}
}

// refusedRequestVerdict returns the verdict on a request of m1 for a shared permit, which the owner d1 refuses as busy.
// That happens a minute after time 0, while backlog other messages are in flight.
func refusedRequestVerdict(before []history.Event, backlog int) check.Verdict {
	switches, _ := wlm.SwitchesOf(wlm.Profile310)
	set := check.NewSet(switches, scenario.RejectionJustified)
	observeAll(set, before)

	witness := set.Witness("m1", 1)
	witness.Applying(cluster.Empty())
	for i := range backlog {
		witness.TransportingPermitMessage("d1", wlm.SharedRequest{Permit: strconv.Itoa(i)}, false)
	}

	witness.Searching(context.Background(), coordinator.Request{ID: "a"})
	observeAll(set, atSecond(60, asks("a")))
	request := wlm.SharedRequest{Permit: "a", Search: "a"}
	witness.SendingPermitMessage("d1", request, false)
	witness.TransportingPermitMessage("d1", request, false)(gossip.ErrBusy)
	observeAll(set, atSecond(60, hears("a", wlm.SharedSilent), at(probe.Rejected, "a", bucket(9))))
	return set.Finish(&check.Facts{})[0].Verdict
}

// In each row, a request from m1 to d1 fails at 60 s, while two other nodes are partitioned.
func TestFailedRequestNeedsACauseAtItsOwnTwoNodes(t *testing.T) {
	ofNode := func(kind, node string) history.Event { return history.Event{Kind: kind, Node: node} }
	begins := func(kind history.FaultKind, node string) history.Event {
		return history.Event{Kind: history.FaultBegin, Node: node, Fault: kind.On(node)}
	}
	healed := history.Event{Kind: history.FaultEnd, Fault: cut.Fault}
	slowNetwork := history.Event{Kind: history.Configured, Fault: slowLink("", 17*time.Millisecond).Fault}
	started := ofNode(history.NodeStarted, "d1")
	var sixtyNodes []history.Event
	for i := range 60 {
		sixtyNodes = append(sixtyNodes, ofNode(history.NodeStarted, "c"+strconv.Itoa(i+1)))
	}

	for _, row := range []struct {
		name    string
		events  []history.Event
		excused bool
	}{
		{"nothing else has happened", events(started), false},
		{"a third node has crashed", events(ofNode(history.NodeCrashed, "d2")), false},
		{"a third node is paused", events(begins(history.NodePaused, "d2")), false},
		{"a third node was declared dead", events(ofNode(history.NodeGivenUp, "d2")), false},
		{"another link is slow", events(slowLink("d1|d2", time.Second)), false},
		{"the receiver has a slow disk", events(begins(history.DiskFault, "d1")), false},
		{"their partition ended 61 s before", atSecond(-1, cut, healed), false},
		{"their partition ended 59 s before", atSecond(1, cut, healed), true},
		{"among 16 nodes, it ended 61 s before", atSecond(-1, sixtyNodes[:16], cut, healed), false},
		{"among 60 nodes, it ended 179 s before", atSecond(-119, sixtyNodes, cut, healed), true},
		{"among 60 nodes, it ended 181 s before", atSecond(-121, sixtyNodes, cut, healed), false},
		{"their link has 17 ms of latency", events(slowLink("m1|d1", 17*time.Millisecond)), true},
		{"the whole network has 17 ms of latency", events(slowNetwork), true},
		{"the sender is paused", events(begins(history.NodePaused, "m1")), true},
		{"the sender has joined", events(ofNode(history.NodeJoining, "m1")), true},
		{"the receiver restarted an hour before", atSecond(-3600, ofNode(history.NodeCrashed, "d1"), started), true},
		{"a second process has the receiver's name", events(started, started), true},
		{"the receiver has stalled", events(begins(history.NodeStalled, "d1")), true},
		{"the receiver was declared dead", events(ofNode(history.NodeGivenUp, "d1")), true},
	} {
		t.Run(row.name, func(t *testing.T) {
			wantOfOwner, wantOfShard := check.Failed, check.Failed
			if row.excused {
				wantOfOwner, wantOfShard = check.ExpectedFailure, check.Passed
			}
			before := append(row.events, unrelatedPartition)
			require.Equal(t, wantOfOwner, refusedRequestVerdict(before, 0))
			require.Equal(t, wantOfShard, lostShard{lenient: true, before: before}.verdict(t).Verdict)
		})
	}
}

func TestCrashExplainsALostShardIfItsEventFollowsWithinASecond(t *testing.T) {
	crash := history.Event{Kind: history.NodeCrashed, Node: "d1"}
	for second, want := range map[int]check.Verdict{61: check.Passed, 62: check.Failed} {
		l := lostShard{lenient: true, before: events(unrelatedPartition), after: atSecond(second, crash)}
		require.Equal(t, want, l.verdict(t).Verdict, "the crash is recorded at %d s", second)
	}
}

func TestVerdictOfFailureDetectionOpensNoExcuse(t *testing.T) {
	givenUp := events(history.Event{Kind: history.NodeGivenUp, Node: "d1"})
	require.Equal(t, check.Failed, refusedRequestVerdict(givenUp, 0))
	require.Equal(t, check.Failed, lostShard{lenient: true, before: givenUp}.verdict(t).Verdict)
}

// The owner d1 gets the searches of d2, which has crashed.
func TestHeavyLoadExcusesABusyOwnerOnlyWhileMembersChange(t *testing.T) {
	crash := atSecond(59, history.Event{Kind: history.NodeCrashed, Node: "d2"})
	require.Equal(t, check.ExpectedFailure, refusedRequestVerdict(crash, 1000))
	require.Equal(t, check.Failed, refusedRequestVerdict(crash, 900))
	require.Equal(t, check.Failed, refusedRequestVerdict(nil, 1000))
}

// The checks have their own copy of the shortest timeout of a reprieve, so that a patch to the node cannot excuse
// itself. If this test fails after a change to package gossip, update reprieveBound, and the 17 ms in the reference.
func TestLeastExcusedLatencyFollowsFromTheReprieveOfGossip(t *testing.T) {
	submatch := func(file, pattern string) string {
		source, err := os.ReadFile("../../cluster/gossip/" + file)
		require.NoError(t, err)
		match := regexp.MustCompile(pattern).FindSubmatch(source)
		require.NotNil(t, match, "%s no longer matches %s", file, pattern)
		return string(match[1])
	}
	require.Equal(t, "time.Second", submatch("config.go", `cmp\.Or\(t\.ProbeInterval, (.+)\)`))
	divisor, err := strconv.Atoi(submatch("reprieve.go", `return min\(t\.ProbeInterval/(\d+)\+`))
	require.NoError(t, err)

	const crossings = 6 // A ping takes three round trips over new connections.
	harmless := (time.Second / time.Duration(divisor) / crossings).Truncate(time.Millisecond)
	verdictAt := func(latency time.Duration) check.Verdict {
		return refusedRequestVerdict(events(unrelatedPartition, slowLink("m1|d1", latency)), 0)
	}
	require.Equal(t, check.Failed, verdictAt(harmless))
	require.Equal(t, check.ExpectedFailure, verdictAt(harmless+time.Millisecond))
}
