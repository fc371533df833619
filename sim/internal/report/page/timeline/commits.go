package timeline

import (
	"fmt"
	"strconv"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/rarepath"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/narration"
	"github.com/wlmsim/wlmsim/sim/result"
)

// commits knows who has committed each cluster state, and when. A history has no event for a commit. But the
// leader's applier receives a state at the moment of its commit, unless the applier is still busy with an earlier
// state. So that time stands in for the commit.
type commits struct {
	result *result.Result
	all    map[stateID]commit
	// deliveries has the messages that the page draws for cluster states. There is one from the leader to each
	// other node that was running at the commit, for the first time that this node receives the state.
	deliveries []*Message
}

// stateID identifies a cluster state. Each cluster counts its own versions.
type stateID struct {
	remote  string
	version uint64
}

type commit struct {
	leader string        // "" if the history has no election
	at     time.Duration // when the first applier received the state
	exact  bool          // If this is false, the commit may have been earlier than that.
}

// applierLog has what the events so far say about one node's applier, which is the goroutine that applies cluster
// states.
type applierLog struct {
	proposed, received *applierStep // the latest of each kind, or nil
	// started is when the node last started. No message is drawn for a state that was committed before that, since
	// the node may have got it from a later leader, or from its disk.
	started time.Duration
	newest  uint64 // the newest version that the applier has received, even before a restart
	// backlog is the event in which the applier last finished a state that took it a millisecond or more, or nil.
	// A state that the applier receives right after that event may have had to wait.
	backlog *applierStep
}

// applierStep is what an [applierLog] keeps of an event.
type applierStep struct {
	at      time.Duration
	version uint64
}

func applierStepOf(e *history.Event) *applierStep { return &applierStep{e.At, e.Version} }

// receivesAtOnce reports whether a leader's applier has received a state at the moment of its commit. That is in
// doubt if the applier had only just finished a slow state, because the new state may have been waiting. But it
// cannot have waited for long if it was itself proposed less than a millisecond ago.
func (a *applierLog) receivesAtOnce(received *history.Event) bool {
	justBefore := func(step *applierStep) bool { return step != nil && received.At-step.at < time.Millisecond }
	return !justBefore(a.backlog) || justBefore(a.proposed) && a.proposed.version+1 == received.Version
}

func findCommits(r *result.Result, events *history.List, narrator *narration.Narrator) *commits {
	cs := &commits{result: r, all: map[stateID]commit{}}
	leaders := map[string]string{} // by the alias of the cluster
	appliers := map[string]*applierLog{}
	for i := range events.Len() {
		e := events.Event(i)
		if narrator.Posthumous(i) {
			continue
		}
		if appliers[e.Node] == nil {
			appliers[e.Node] = &applierLog{started: e.At}
		}
		switch a, kind := appliers[e.Node], probe.Step(e.Kind); {
		case kind == history.ReplicaEvent && e.Detail == rarepath.Elected:
			leaders[r.RemoteOf(e.Node)] = e.Node
		case kind == history.NodeStarted:
			a.started = e.At
		case kind == probe.ClusterProposed:
			a.proposed = applierStepOf(e)
		case kind == probe.ApplierNotified && a.received != nil && e.At-a.received.at >= time.Millisecond:
			a.backlog = applierStepOf(e)
		case kind == probe.ApplierReceived && e.Version > 0:
			cs.receive(e, a, leaders)
		}
	}
	return cs
}

func (cs *commits) receive(e *history.Event, a *applierLog, leaders map[string]string) {
	id := stateID{cs.result.RemoteOf(e.Node), e.Version}
	c, known := cs.all[id]
	if !known {
		leader := leaders[id.remote]
		c = commit{leader: leader, at: e.At, exact: e.Node == leader && a.receivesAtOnce(e)}
		cs.all[id] = c
	}
	if e.Version > a.newest && a.started <= c.at && c.leader != "" && c.leader != e.Node {
		cs.deliver(c, e)
	}
	a.received, a.newest = applierStepOf(e), max(a.newest, e.Version)
}

// deliver adds the message with which a state reaches a node. If several states reach the node at once, it keeps
// only the message for the newest.
func (cs *commits) deliver(c commit, received *history.Event) {
	if last := len(cs.deliveries) - 1; last >= 0 && cs.deliveries[last].To == received.Node && cs.deliveries[last].At == received.At {
		cs.deliveries = cs.deliveries[:last]
	}
	note := "state v" + strconv.FormatUint(received.Version, 10)
	cs.deliveries = append(cs.deliveries, &Message{From: c.leader, To: received.Node, Sent: c.at, At: received.At, Version: received.Version, Note: note})
}

// describeDelay returns what follows "publishes state v7", such as ", 8 s after m1 committed it".
func (cs *commits) describeDelay(published *history.Event) string {
	c := cs.all[stateID{cs.result.RemoteOf(published.Node), published.Version}]
	delay, who := published.At-c.at, c.leader
	switch {
	case c.leader == "", c.leader == published.Node && delay < time.Millisecond:
		return ""
	case c.exact:
		return fmt.Sprintf(", %s after %s committed it", shortTime(delay), who)
	case delay >= time.Millisecond:
		return fmt.Sprintf(", at least %s after %s committed it", shortTime(delay), who)
	}
	return fmt.Sprintf(", which %s committed", who)
}

// shortTime rounds a duration to three significant digits, as the page's JavaScript does.
func shortTime(d time.Duration) string {
	value, unit := d.Seconds(), " s"
	if d < 999500*time.Microsecond {
		value, unit = value*1000, " ms"
	}
	value, _ = strconv.ParseFloat(strconv.FormatFloat(value, 'e', 2, 64), 64) // The output of FormatFloat always parses.
	return strconv.FormatFloat(value, 'f', -1, 64) + unit
}
