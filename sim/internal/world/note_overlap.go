package world

import (
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/node"
)

const overlapNote = "updates overlapped while a node lagged. " +
	"OpenSearch would make each update wait for the previous one. To simulate that, set failure_detection: opensearch under cluster"

// notableOverlap is how long an update of the cluster state must stay in flight after a later update has arrived,
// to be worth a note. OpenSearch would have made the later update wait in its queue for that time. Updates that
// are sent together overlap for a few round trips in any cluster.
const notableOverlap = time.Second

// overlaps tracks the updates of the cluster state that are in flight. It finds those that a later
// update did not wait for, although it would have had to in OpenSearch's queue.
type overlaps struct {
	mu       sync.Mutex
	inFlight []*update
}

// update is a change of the cluster state whose client is still waiting for the response.
type update struct {
	overtaken time.Time // The first later update arrived at this time. It is zero if none has.
}

// watchOverlap is called when a client's command arrives. The caller must pass the command's outcome to done. If
// the command has succeeded at least [notableOverlap] after a later update arrived, done adds a note that
// OpenSearch would have made the later update wait. Only clusters with fast failure detection let updates overlap
// like that.
func (sc *scenarioCluster) watchOverlap(c cluster.Command) (done func(error)) {
	if sc.w.mode.scheduled || sc.failureDetection() == node.DetectOpenSearch || bypassesQueue(c) {
		return func(error) {}
	}
	// Add no note during an election. Updates overlap then too, but they wait for a leader and not for
	// a lagging node.
	if sc.leader() == nil {
		return func(error) {}
	}
	u := sc.overlaps.begin()
	return func(err error) {
		if overlap := sc.overlaps.end(u); err == nil && overlap >= notableOverlap {
			sc.w.observer.NoteDifference(overlapNote)
		}
	}
}

// bypassesQueue reports whether a command changes something that is not in OpenSearch's cluster state.
func bypassesQueue(c cluster.Command) bool {
	switch c.(type) {
	case *cluster.CreateRule, *cluster.UpdateRule, *cluster.DeleteRule, *cluster.PutTrouble, *cluster.CountTrouble:
		return true
	}
	return false
}

func (o *overlaps) begin() *update {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.inFlight) > 0 {
		// Set overtaken only on the last update in flight. Each earlier update had it set when its successor
		// arrived.
		if last := o.inFlight[len(o.inFlight)-1]; last.overtaken.IsZero() {
			last.overtaken = time.Now()
		}
	}
	u := &update{}
	o.inFlight = append(o.inFlight, u)
	return u
}

// end removes u from the updates in flight. It returns how long OpenSearch would have made the first later update
// wait for u, or 0 if there was none.
func (o *overlaps) end(u *update) time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.inFlight = slices.DeleteFunc(o.inFlight, func(other *update) bool { return other == u })
	if u.overtaken.IsZero() {
		return 0
	}
	return time.Since(u.overtaken)
}
