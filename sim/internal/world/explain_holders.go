package world

import (
	"sync"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer/holders"
	"github.com/wlmsim/wlmsim/sim/result"
)

// A [holders.Tracker] explains a 429 by what the holders of the permits were waiting for. This file gives it the
// facts that the nodes' events lack: which searches a delay or a pause has stopped, and which nodes have ended.

// searchAtStep is a search whose goroutine a fault has stopped at a named step (a marked point in a node's code).
type searchAtStep struct {
	search string
	wait   holders.Wait
}

func delayedAt(e *probe.Event) searchAtStep {
	return searchAtStep{e.Search, heldAt(e.Step, e.Node)}
}

func heldAt(step probe.Step, node string) holders.Wait {
	return holders.Wait{Kind: result.WaitHold, Detail: string(step), Node: node}
}

func pausedOn(node string) holders.Wait {
	return holders.Wait{Kind: result.WaitSilent, Detail: holders.Paused, Node: node}
}

// searchesAtSteps has the searches that sleep at a named point in a node's code, or wait there for the end of a
// pause. The zero value has none. It is safe for concurrent use.
type searchesAtSteps struct {
	mu  sync.Mutex
	all map[*searchAtStep]bool
}

// add records that a search waits at a named point in a node's code, until the returned function is called.
func (s *searchesAtSteps) add(one searchAtStep) (end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all == nil {
		s.all = map[*searchAtStep]bool{}
	}
	s.all[&one] = true
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.all, &one)
	}
}

func (s *searchesAtSteps) list() (all []searchAtStep) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for one := range s.all {
		all = append(all, *one)
	}
	return all
}

// awaitResumedAt makes a goroutine that has reached a named point in the node's code wait while the node is
// paused.
func (inc *incarnation) awaitResumedAt(e probe.Event) {
	if inc.paused.IsClosed() {
		defer inc.m.w.searchesAtSteps.add(searchAtStep{e.Search, pausedOn(e.Node)})()
	}
	inc.awaitResumed()
}

// forgetPermits tells the trackers of permit holders and of lags that this node has crashed or stopped. It does
// nothing if another node with the same name is running, as after a join under a name that is taken. The trackers
// identify nodes by name, and would forget the permits of that other node.
func (m *member) forgetPermits() {
	if named := m.w.member(m.name); named == nil || named.current.Load() == nil {
		m.w.holders.NodeEnded(m.name)
		m.cluster.lags.NodeEnded(m.name)
	}
}
