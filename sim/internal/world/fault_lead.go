package world

import (
	"cmp"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// startLead starts a "lead" step, without waiting for its end.
func (w *world) startLead(a *scenario.Action) {
	wait, err := w.transferLeadership(a)
	if err != nil {
		w.recordLead(a, w.player.Now(), err.Error(), false)
		w.event(history.Event{
			Kind:   history.FaultEnd,
			Detail: "leadership stays: " + err.Error(),
			Fault:  history.Fault{Kind: history.LeaderChange},
		})
		return
	}
	w.player.Clients.Go(func() { _ = wait() }) // wait records its own error.
}

// transferLeadership prepares to move the leadership to another manager. The returned function
// performs the transfer, waits for it and records its outcome. transferLeadership fails if there is no leader.
func (w *world) transferLeadership(a *scenario.Action) (wait func() error, err error) {
	began := w.player.Now()
	inc := w.local.leader()
	if inc == nil {
		return nil, errNoLeader
	}
	if inc.m.name == a.Lead.Node {
		w.recordLead(a, began, "", false)
		return func() error { return nil }, nil
	}
	to := a.Lead.Node
	if to == scenario.Any {
		to = ""
	}
	text := "leadership of " + inc.m.name + " moves"
	inc.recordFault(history.FaultBegin, history.LeaderChange, text)
	return func() error {
		err := inc.node.TransferLeadership(w.player.Context(), to)
		if err != nil {
			text += ": " + err.Error()
		}
		inc.recordFault(history.FaultEnd, history.LeaderChange, text)
		failure, uncertain := inc.describeTransfer(to, err)
		w.recordLead(a, began, failure, uncertain)
		return err
	}, nil
}

// recordLead records the outcome of a "lead" step, for the report's table of steps and for the warning about a
// step without effect. failure is "" if the transfer succeeded.
func (w *world) recordLead(a *scenario.Action, began time.Duration, failure string, uncertain bool) {
	w.observer.StepLog.Transferred(a, began, failure)
	switch effect := w.ledger.EffectOf(a); {
	case failure == "":
		effect.Hit()
	case uncertain:
		effect.Uncertain(failure)
	default:
		effect.Miss("%s", failure)
	}
}

// The library hashicorp/raft has no error values for these failures of a transfer, so they are recognized by their
// texts.
const (
	raftTimeout     = "leadership transfer timeout"
	raftNoPeer      = "cannot find peer"
	raftNotCaughtUp = "replication failed"
	raftNotSent     = "failed to make TimeoutNow RPC"
)

// describeTransfer says in few words why this node's transfer of the leadership has just failed, or returns ""
// if err is nil. uncertain is set if the target may be elected all the same. to is "" for any manager.
func (inc *incarnation) describeTransfer(to string, err error) (failure string, uncertain bool) {
	if err == nil {
		return "", false
	}
	_, leads := inc.node.Leading()
	switch kind, text := cluster.KindOf(err), err.Error(); {
	case text == raftTimeout:
		return "timed out", true
	case text == raftNoPeer:
		return "no other manager is a voter", false
	case text == raftNotCaughtUp, strings.HasPrefix(text, raftNotSent):
		return cmp.Or(to, "the chosen manager") + " is unreachable", false
	case kind == cluster.OutcomeUnknown:
		return "interrupted", true
	case kind == cluster.IllegalState, kind == cluster.ClusterBlock:
		return text, false
	case leads: // During another transfer, a leader returns the same error as a follower would.
		return "another transfer was under way", false
	}
	return inc.m.name + " was no longer the leader", false
}
