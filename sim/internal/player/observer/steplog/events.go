package steplog

import (
	"strconv"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
)

// Observe reads the next event of the run, from the nodes' start on. It does not keep the event.
func (l *Log) Observe(e *history.Event) { l.update(func() { l.observeLocked(e) }) }

// SearchMet records that a node has begun or counted a search. published is the cluster state that the node had
// published by then. The log reads from it which groups are new and have no counters yet. The events cannot supply
// that, because they do not list the groups of a published state.
func (l *Log) SearchMet(node string, published *cluster.State) {
	l.update(func() { l.lags.sawSearch(l.nodes.Process(node), published) })
}

// DeniedNeedlessly records the searches to which a plugin's limiter has denied a free permit. One event does not
// show that, so the invariant checks supply the searches at the end of the run.
func (l *Log) DeniedNeedlessly(searches []string) {
	l.update(func() {
		for _, name := range searches {
			if s := l.senderLocked(l.requestOfLocked(name)); s != nil {
				s.needlessDenials++
			}
		}
	})
}

func (l *Log) observeLocked(e *history.Event) {
	if l.nodes.Observe(e).Posthumous {
		return
	}
	switch probe.Step(e.Kind) {
	case history.RequestSent:
		if s := l.senderLocked(e.Search); s != nil && l.requestOfLocked(e.Search) == e.Search {
			hasRole := len(l.Roles[s.action.Search.User]) > 0
			l.searches[e.Search] = &search{name: e.Search, step: s, groupWasPut: l.putGroups[s.namedGroup()], hasRole: hasRole}
		}
	case history.RequestAnswered:
		if s := l.searches[e.Search]; s != nil {
			delete(l.searches, e.Search)
			s.status = e.Status
			if len(s.admissions) > 0 {
				s.admissions[0].endWait(e.At) // A client that gives up is gone before the node notices.
			}
			s.step.answered = append(s.step.answered, s)
		}
	case history.NodeCrashed, history.NodeStopped:
		l.endNodeFaultsLocked(e.Node)
		l.lags.end(e.Node, "went down", l.nowLocked(), len(l.steps))
	case probe.ApplierPublished:
		l.lags.begin(e, l.nowLocked(), len(l.steps))
	case probe.MapWriteEnd:
		l.lags.countersChanged(e, l.nowLocked().at)
	case probe.ApplierNotified:
		l.lags.end(e.Node, "notified its listeners", l.nowLocked(), len(l.steps))
	default:
		l.holders.observe(e)
		if s := l.searches[l.requestOfLocked(e.Search)]; s != nil {
			s.observe(e, &l.holders, l.lags.open[e.Node])
		}
	}
}

// requestOfLocked returns the name of the search that a client has sent, given that name or the name of a part of
// the search. For example, "a/1" is a nested search of "a", and "a@eu" is its part on a remote cluster. A step's
// ID is looked up first, because in a Go test it may itself contain "/" or "@".
func (l *Log) requestOfLocked(name string) string {
	if l.bySearch[name] != nil {
		return name
	}
	return searchname.Outermost(name)
}

// senderLocked returns the step that has sent a search, or nil. The items of a multi-search, and
// repetitions that overlap, have names such as "a#2".
func (l *Log) senderLocked(name string) *step {
	if s := l.bySearch[name]; s != nil {
		return s
	}
	return l.bySearch[searchname.Request(name)]
}

// holderLocked returns how a row refers to the named search as the holder of a permit, such as `search "a"`.
func (l *Log) holderLocked(name string) string {
	if s := l.senderLocked(name); s != nil {
		return "search " + strconv.Quote(s.action.Search.ID)
	}
	return "another client"
}
