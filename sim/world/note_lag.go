package world

import (
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
)

// lagRemoval is how long after the start of a publication OpenSearch removes a node that has not
// applied it: cluster.publish.timeout plus cluster.follower_lag.timeout, at their defaults.
const lagRemoval = 120 * time.Second

const lagNote = "a node took over 120 s to apply a cluster state and stayed a member; OpenSearch would remove it, and it would rejoin"

// lagWatch has the cluster state update that a node is applying, or nil.
type lagWatch struct {
	applying atomic.Pointer[applyingUpdate]
}

type applyingUpdate struct {
	began  time.Time
	pauses int // This many pauses of the node had begun by then.
}

// watchLag is called at each named step of a running node.
func (inc *incarnation) watchLag(step probe.Step) {
	switch {
	case step == probe.ApplierReceived && !inc.paused.IsClosed():
		inc.lag.applying.Store(&applyingUpdate{time.Now(), len(inc.pauses.List())})
	case step == probe.ApplierNotified:
		inc.noteLongLag()
		inc.lag.applying.Store(nil)
	}
}

// noteLongLag adds a note if OpenSearch would have removed the node for the update that it is applying.
// That is not so for the leader, which never removes itself. A paused node is silent, and so
// is removed here too.
func (inc *incarnation) noteLongLag() {
	update := inc.lag.applying.Load()
	if update == nil || time.Since(update.began) <= lagRemoval || len(inc.pauses.List()) > update.pauses {
		return
	}
	if _, leads := inc.node.Leading(); !leads {
		inc.m.w.player.NoteDifference(lagNote)
	}
}
