package lags

import (
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/wlm"
)

// miscount counts the 429s of one group that are missing from its total_throttled because of one registration lag
// of one node. That lag is the time from publishing a cluster state until all listeners have seen it. lost counts
// the 429s that the node did not count at all.
type miscount struct {
	lag         *span
	node, group string
	lost        int
	onDefault   int // These were counted on the default group.
}

// countLocked handles a node's attempt to count a 429 of a group. countedOn is the group whose counter the
// node has incremented, or "" if the count was lost.
func (t *Tracker) countLocked(n *progress, group, countedOn string) {
	if countedOn == "" && (n.lag == nil || !t.lagLosesCount(n, group)) {
		t.countFailureLocked(n, group)
		return
	}
	if countedOn == group || n.lag == nil {
		return
	}
	m := n.miscounts[group]
	if m == nil {
		m = &miscount{lag: n.lag, node: n.name, group: group}
		n.miscounts[group] = m
		t.miscounts = append(t.miscounts, m)
	}
	if countedOn == "" {
		m.lost++
	} else {
		m.onDefault++
	}
}

// failedCounts has the 429s that nodes could not count for a reason other than a registration lag.
type failedCounts struct {
	lost          int
	nodes, groups map[string]bool
}

// countFailureLocked handles a lost count that no lag explains. It records nothing if the group has been
// deleted. It also records nothing under the known bug [wlm.FailureSwallowsRejection], which admits the
// search, so that there is no 429 to count.
func (t *Tracker) countFailureLocked(n *progress, group string) {
	if n.enforced.Group(group) == nil || t.switches.CountFailure == wlm.FailureSwallowsRejection {
		return
	}
	t.failed.lost++
	t.failed.nodes[n.name] = true
	t.failed.groups[group] = true
}

// lagLosesCount reports whether a node's registration lag can explain a 429 that was counted nowhere. It cannot
// tell whether an injected failure was the real cause.
//
// While the node changes an unsynchronized map of counters ([wlm.CountersPlain]), the lag explains the loss. The
// exception is a run with the known bug [wlm.FailureSwallowsRejection], which admits the search, so that there is no
// 429 to explain. At other times, the lag explains the loss if the node's listeners have not all seen the group yet,
// unless [wlm.MissingDefaultGroup] would have counted the 429 on the default group.
func (t *Tracker) lagLosesCount(n *progress, group string) bool {
	changingMap := n.step == probe.MapWriteBegin || n.step == probe.MapWriteEnd
	if changingMap && t.switches.Counters == wlm.CountersPlain {
		return t.switches.CountFailure != wlm.FailureSwallowsRejection
	}
	return n.notified.Group(group) == nil && t.switches.MissingCounters != wlm.MissingDefaultGroup
}
