package check

import (
	"cmp"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check/limiterjudge"
	"github.com/wlmsim/wlmsim/sim/history"
)

// judges has a [limiterjudge.Judge] for each process of a node, and tells it of that process's cluster states.
type judges struct {
	model *model
	nodes map[incarnation]*limiterNode
}

// limiterNode has the judge of one process of a node, and tells it of the cluster states that the limiter can know
// of, either from a search that requests a permit or as a cluster state listener.
type limiterNode struct {
	limiterjudge.Judge
	newest uint64   // newest is the highest version that an event has named.
	told   *version // told is the latest state that the judge has. It is nil if the node has no [Witness].
}

func newJudges(m *model) judges { return judges{m, map[incarnation]*limiterNode{}} }

// seeState tells the node's judge of the states up to the version in e, and returns that judge. at is the time of e.
func (j *judges) seeState(e *history.Event, at time.Duration) *limiterNode {
	n := entry(j.nodes, incarnationOf(e))
	n.newest = max(n.newest, e.Version)
	if n.told == nil || n.told.Version() < n.newest {
		j.catchUp(n, incarnationOf(e), at)
	}
	if e.Kind == string(probe.ApplierNotified) {
		n.Notify(e.Version, at)
	}
	return n
}

func (j *judges) catchUp(n *limiterNode, process incarnation, at time.Duration) {
	j.model.mu.Lock()
	defer j.model.mu.Unlock()
	if w := j.model.nodes[process]; w != nil && n.told == nil {
		n.told = cmp.Or(w.first, w.published)
		n.Publish(n.told.State, at)
	}
	for n.told != nil && n.told.next != nil && n.told.next.Version() <= n.newest {
		n.told = n.told.next
		n.Publish(n.told.State, at)
	}
}
