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

// lagWatch detects a node that takes so long to apply a cluster state that OpenSearch would remove it.
// applying is the update that the node is applying, or nil.
type lagWatch struct {
	applying atomic.Pointer[applyingUpdate]
}

type applyingUpdate struct {
	began  time.Time
	pauses int // This many "pause" steps had affected the node when the update began.
}

// forget stops watching the current update. It is for a deposed leader, which may hold that update back for the
// whole publish timeout. OpenSearch's leader does the same, and is not removed for lagging.
func (l *lagWatch) forget() { l.applying.Store(nil) }

// watchLag tracks when this node begins and finishes applying a cluster state. It is called at each [probe.Step]
// (a named point in its code) that the node reaches.
func (inc *incarnation) watchLag(step probe.Step) {
	switch {
	case step == probe.ApplierReceived && !inc.paused.IsClosed():
		inc.lag.applying.Store(&applyingUpdate{time.Now(), len(inc.pauses.List())})
	case step == probe.ApplierNotified:
		inc.noteLongLag()
		inc.lag.applying.Store(nil)
	}
}

// noteLongLag adds a note if this node has been applying its current update for so long that OpenSearch
// would have removed it. The leader gets no note, because it never removes itself. Neither does a node
// that was paused meanwhile: it stops responding, so wlmsim removes it too.
func (inc *incarnation) noteLongLag() {
	update := inc.lag.applying.Load()
	if update == nil || time.Since(update.began) <= lagRemoval || len(inc.pauses.List()) > update.pauses {
		return
	}
	if _, leads := inc.node.Leading(); !leads {
		inc.m.w.observer.NoteDifference(lagNote)
	}
}
