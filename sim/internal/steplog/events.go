package steplog

import (
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

// Observe reads the next event of the run, from the nodes' start on. It does not keep the event.
func (l *Log) Observe(e *history.Event) { l.update(func() { l.observeLocked(e) }) }

// SearchMet records that a node has begun or counted a search, and which state it had published by then.
// No event names a new group until its counters are created, which a crash can prevent.
func (l *Log) SearchMet(node string, published *cluster.State) {
	l.update(func() { l.lags.sawSearch(node, published) })
}

func (l *Log) observeLocked(e *history.Event) {
	switch e.Kind {
	case history.RequestSent:
		if s := l.senderLocked(e.Search); s != nil && l.requestOfLocked(e.Search) == e.Search {
			l.searches[e.Search] = &search{name: e.Search, step: s, groupWasPut: l.putGroups[s.namedGroup()]}
		}
	case history.RequestAnswered:
		if s := l.searches[e.Search]; s != nil {
			delete(l.searches, e.Search)
			s.status = e.Status
			s.step.answered = append(s.step.answered, s)
		}
	case history.NodeStarted:
		// A new node that takes over the name of a dead one counts its incarnations from 1 again.
		l.ended[e.Node] = min(l.ended[e.Node], e.Incarnation-1)
	case history.NodeCrashed, history.NodeStopped:
		l.ended[e.Node] = e.Incarnation
		l.permits.nodeEnded(e.Node)
		l.endNodeFaultsLocked(e.Node)
		l.lags.nodeEnded(e.Node, l.nowLocked(), len(l.steps))
	default:
		// The goroutines of a crashed node still report steps while they exit.
		if e.Incarnation > l.ended[e.Node] {
			l.observeNodeLocked(e)
		}
	}
}

// observeNodeLocked reads an event in which a running node has reached a named step.
func (l *Log) observeNodeLocked(e *history.Event) {
	switch probe.Step(e.Kind) {
	case probe.ApplierPublished:
		l.lags.begin(e, l.nowLocked(), len(l.steps))
	case probe.MapWriteEnd:
		l.lags.countersChanged(e, l.nowLocked().at)
	case probe.ApplierNotified:
		l.lags.end(e.Node, "notified its listeners", l.nowLocked(), len(l.steps))
	case probe.Acquired:
		l.permits.acquired(e, l.holderLocked(e.Search))
	case probe.SharedGrant:
		l.permits.granted(e, l.holderLocked(e.Search))
	case probe.SharedReturn:
		l.permits.returned(e)
	case probe.Released:
		l.permits.released(e)
	}
	if s := l.searches[l.requestOfLocked(e.Search)]; s != nil {
		s.observe(e, &l.permits, l.lags.open[e.Node])
	}
}

// requestOfLocked returns the name of the search that a client has sent, given its own or that of a
// part: "a/1" is a nested search of a, and "a@eu" runs on a remote cluster. The ID of a Go test's search
// may itself contain those characters.
func (l *Log) requestOfLocked(name string) string {
	if i := strings.IndexAny(name, "/@"); i >= 0 && l.bySearch[name] == nil {
		return name[:i]
	}
	return name
}

// senderLocked returns the step that has sent a search, or nil. The items of a multi-search, and
// repetitions that overlap, have names such as "a#2".
func (l *Log) senderLocked(name string) *step {
	if s := l.bySearch[name]; s != nil {
		return s
	}
	id, _, _ := strings.Cut(l.requestOfLocked(name), "#")
	return l.bySearch[id]
}

// holderLocked returns what a row calls a search that holds a permit.
func (l *Log) holderLocked(name string) string {
	if s := l.senderLocked(name); s != nil {
		return s.action.Search.ID
	}
	return "another client"
}
