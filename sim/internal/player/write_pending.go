package player

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/player/script"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A write is one execution of a step that changes a group or a rule. It is undecided until a response tells its
// outcome, or the cluster state shows its commit. While a node is slow to apply cluster states, that can take
// minutes.
type write struct {
	step   *scenario.Action
	number int // position among all writes, in the order of their steps
	began  time.Time

	// released is closed when the write no longer waits to send its first request. previousReleased is the
	// released channel of the previous undecided write to the same target, or nil.
	released         chan struct{}
	previousReleased <-chan struct{}
	// recreates is set for a put_group that began while a deletion of its group was undecided.
	recreates bool
	// follows is set if the write began while another write to its target was undecided.
	follows bool

	// The mutex of [pendingWrites] guards the following fields.
	sent       *writeRequest // the write's latest request, or nil while the write waits to send one
	waited     bool
	overlapped bool // The write was in flight together with another undecided write to its target.
	abandoned  bool // The write has returned with an unknown outcome.
}

// pendingWrites holds the writes whose outcome is not known yet (see [write]), and decides when each may be sent.
// Its purpose is that steps on one group or rule take effect in the file's order, although a step does not
// normally wait for the previous step's response. It is safe for concurrent use.
type pendingWrites struct {
	file    *scenario.File
	ids     *IDs
	builder *writeBuilder

	mu       sync.Mutex
	byTarget map[script.Target][]*write // in the order of their steps
	// strayLimits has the writes of a limit that have returned with an unknown outcome, and that a later write
	// has passed since. They no longer hold most writes back, but may still be on their way to the leader.
	strayLimits map[script.Target][]*write
	started     int
	sentLate    int // number of requests that were sent after a wait
	// revision changes whenever a write is sent or decided; see [pendingWrites.tryToSend].
	revision int
}

// add registers a step that changes a group or a rule and begins now, and returns its write.
func (p *pendingWrites) add(a *scenario.Action) *write {
	t := script.TargetOf(a)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.started++
	w := &write{step: a, number: p.started, began: time.Now(), released: make(chan struct{})}
	earlier := p.byTarget[t]
	if len(earlier) > 0 {
		w.previousReleased = earlier[len(earlier)-1].released
		w.follows = true
	}
	deletes := func(e *write) bool { return e.step.DeleteGroup != nil }
	w.recreates = a.PutGroup != nil && slices.ContainsFunc(earlier, deletes)
	p.byTarget[t] = append(earlier, w)
	return w
}

// beforeLocked returns the undecided writes to a target whose steps precede that of w.
func (p *pendingWrites) beforeLocked(w *write, t script.Target) []*write {
	list := p.byTarget[t]
	end, _ := slices.BinarySearchFunc(list, w, func(a, b *write) int { return cmp.Compare(a.number, b.number) })
	return list[:end]
}

// removeLocked forgets those writes to the target t for which decided returns true.
func (p *pendingWrites) removeLocked(t script.Target, decided func(*write) bool) {
	before := len(p.byTarget[t])
	p.byTarget[t] = slices.DeleteFunc(p.byTarget[t], decided)
	p.revision += before - len(p.byTarget[t])
	if len(p.byTarget[t]) == 0 {
		delete(p.byTarget, t)
	}
}

// reopen records that w's request got an error, and that w will be sent again in another [groupForm].
func (p *pendingWrites) reopen(w *write) {
	t := script.TargetOf(w.step)
	p.mu.Lock()
	defer p.mu.Unlock()
	w.sent = nil
	// Put w back if it was removed as decided. That happens if a Go test's own client has changed the target, and
	// [pendingWrites.undecidedLocked] has mistaken that change for w's commit.
	if !slices.Contains(p.byTarget[t], w) {
		p.byTarget[t] = slices.Insert(p.byTarget[t], len(p.beforeLocked(w, t)), w)
	}
}

// finish records that w has returned. If w has succeeded, the earlier writes to its target that returned with an
// unknown outcome count as decided too. If they ever were in the leader's queue, they have left it by now. But they may
// not have reached it yet, so those that set a limit are kept in strayLimits.
func (p *pendingWrites) finish(w *write, outcome writeOutcome) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if outcome == writeUnknown {
		w.abandoned = true
		return
	}

	t := script.TargetOf(w.step)
	p.removeLocked(t, func(e *write) bool {
		superseded := outcome == writeSucceeded && e.abandoned && e.number < w.number
		if superseded && setsLimit(e.step) {
			p.strayLimits[t] = append(p.strayLimits[t], e)
		}
		return e == w || superseded
	})
}

// counts returns the fields revision and sentLate, which it reads under the lock.
func (p *pendingWrites) counts() (revision, sentLate int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.revision, p.sentLate
}

// tryToSend returns w's next request, which the caller must send at once, or nil if an earlier write holds w back.
// correction is the form that [groupEncoder.correctionOf] has chosen after w's previous request, or noForm for the
// first request.
func (p *pendingWrites) tryToSend(w *write, backend Backend, n Node, correction groupForm) *writeRequest {
	// Reading the state can take an HTTP request, so it happens outside the lock. If another write is committed
	// and returns after that read, it is missing both from the state and from the undecided writes. So if the
	// revision has changed meanwhile, read the state again.
	for {
		revision, _ := p.counts()
		state, cutoff := n.State(), stuckBefore(backend)
		p.mu.Lock()
		if p.revision == revision {
			r := p.tryToSendLocked(w, state, cutoff, correction)
			p.mu.Unlock()
			return r
		}
		p.mu.Unlock()
	}
}

// stuckBefore returns a cutoff time. An undecided write that began before it counts as stuck, and later writes no
// longer wait for it. Without a cutoff, the timeouts of writes that wait for each other would add up. A write that
// waits because of a pause could also block the step that ends the pause, if that step names the write in "after".
//
// While a leader has queued changes, stuckBefore returns the zero time, so that no write counts as stuck. A later
// write would only join the same queue.
func stuckBefore(backend Backend) time.Time {
	if watcher, ok := backend.(QueueWatcher); ok && watcher.HasQueuedChanges() {
		return time.Time{}
	}
	return time.Now().Add(-patience)
}

// worthWaitingFor reports whether later writes should normally still wait for w. They should not if w has returned
// with an unknown outcome, or if it is stuck, which means that it began before cutoff; see [stuckBefore].
func (w *write) worthWaitingFor(cutoff time.Time) bool { return !w.abandoned && w.began.After(cutoff) }

func (p *pendingWrites) tryToSendLocked(
	w *write, state *cluster.State, cutoff time.Time, correction groupForm,
) *writeRequest {
	t := script.TargetOf(w.step)
	earlier := p.undecidedLocked(w, t, state)
	r := p.builder.requestOf(w.step, state, correction, earlier)
	holdsBack := func(e *write) bool { return e.worthWaitingFor(cutoff) && e.holdsBack(w, r) }
	// A request that could lose a key to an earlier limit waits for that write even if its client has left.
	limits := p.limitsThatDefeatLocked(w, r, earlier)
	awaitsLimit := slices.ContainsFunc(limits, func(e *write) bool { return e.began.After(cutoff) })
	if awaitsLimit || slices.ContainsFunc(earlier, holdsBack) || p.awaitsOtherTargetLocked(w, state, cutoff) {
		w.waited = true
		return nil
	}

	r.obstacle = p.obstacleToRuleLocked(w, state)
	if len(limits) > 0 { // Those writes are stuck. A request with the step's own keys either sets them all, or fails.
		r = p.builder.requestOf(w.step, state, ownKeys, earlier)
		r.mayNeedCorrection, r.forbidsCorrection = false, true
		r.obstacle = "it was still unknown whether an earlier write had given the group a limit"
	}

	w.overlapped = false
	for _, other := range p.byTarget[t] {
		if other.sent != nil {
			other.overlapped = true
			w.overlapped = true
		}
	}
	w.sent = r
	p.revision++
	if w.waited {
		p.sentLate++
	}
	return r
}

// limitsThatDefeatLocked returns the earlier writes of a limit to which w's request r could lose a key; see [mayLoseKeyTo].
func (p *pendingWrites) limitsThatDefeatLocked(w *write, r *writeRequest, undecided []*write) []*write {
	if w.step.PutGroup == nil {
		return nil
	}
	isHarmless := func(e *write) bool { return e.number > w.number || !mayLoseKeyTo(e, &w.step.PutGroup.Group, r.form) }
	return slices.DeleteFunc(slices.Concat(undecided, p.strayLimits[script.TargetOf(w.step)]), isHarmless)
}

// undecidedLocked returns the writes to a target that precede w, and are not known to be in the state.
//
// It first forgets the writes whose commit the state shows. While a node is slow to apply cluster states, a write
// is committed long before its response arrives. If the target has changed since the write's request was built,
// that proves the commit, provided that no other write to the target was in flight. Finding the write's values in
// the state would prove nothing, because an earlier repetition of the step has the same values.
func (p *pendingWrites) undecidedLocked(w *write, t script.Target, state *cluster.State) []*write {
	p.removeLocked(t, func(e *write) bool {
		return e.sent != nil && !e.overlapped && p.builder.hasChanged(t, e.sent.base, state)
	})
	return p.beforeLocked(w, t)
}

// usualCommitTime is more than a healthy cluster needs to commit a write. It bounds how long a later write waits
// merely to avoid being sent twice, or to stay behind a correction; see [write.holdsBack].
const usualCommitTime = 250 * time.Millisecond

// holdsBack reports whether a later write to the same target, with the request r, must wait for w.
//
// Most writes do not wait. If they did, updates would queue in the player instead of on the leader, where a
// scenario may be meant to show them. A write through a partitioned node would also hold up the steps that go
// through healthy nodes.
func (w *write) holdsBack(later *write, r *writeRequest) bool {
	if w.sent == nil {
		return true
	}
	// If either request has copied values from the cluster state, the commit of the other could make those values
	// stale.
	copies := w.sent.copiesState || r.copiesState
	// The later write could overtake w in three cases. If w has to be sent again in another form, it goes to the
	// back of the leader's queue. If w has just been sent again, it may not have reached that queue yet. If w has had
	// to wait, it may have been sent only just before the later write.
	isRecent := time.Since(w.sent.at) < usualCommitTime
	wouldOvertake := w.sent.mayNeedCorrection || (w.sent.isCorrection && isRecent) || w.waited
	// If the later write's form depends on w's outcome, a short wait for w's commit saves sending it twice.
	savesCorrection := r.mayNeedCorrection && isRecent
	return (copies || wouldOvertake || savesCorrection) && !script.SameWrite(w.step, later.step)
}

// awaitsOtherTargetLocked reports whether w must wait for an earlier write to another group or rule. There are two
// cases. A put_rule needs the new ID of a group that is being deleted and created again. A delete_group must
// follow the delayed writes to the group's rules, since a group that has rules cannot be deleted. In both cases
// the player itself may delay the earlier write, and w would then get an error that it would not get in the file's
// order.
func (p *pendingWrites) awaitsOtherTargetLocked(w *write, state *cluster.State, cutoff time.Time) bool {
	if put := w.step.PutRule; put != nil {
		recreates := func(e *write) bool { return e.recreates && e.worthWaitingFor(cutoff) }
		return slices.ContainsFunc(p.undecidedLocked(w, script.Target{Group: put.Group}, state), recreates)
	}
	if w.step.DeleteGroup == nil {
		return false
	}
	group := w.step.DeleteGroup.Name
	delayed := func(e *write) bool { return e.waited && e.worthWaitingFor(cutoff) }
	namesGroup := func(e *write) bool { return e.step.PutRule != nil && e.step.PutRule.Group == group }
	for t := range p.byTarget {
		if t.Rule == "" || p.file.RemoteOf(t.Rule) != p.file.RemoteOf(group) {
			continue
		}
		earlier := p.undecidedLocked(w, t, state)
		rule := p.builder.ruleNamed(state, t.Rule)
		inGroup := rule != nil && rule.WorkloadGroup == p.ids.Group(group)
		if slices.ContainsFunc(earlier, delayed) && (inGroup || slices.ContainsFunc(earlier, namesGroup)) {
			return true
		}
	}
	return false
}

// obstacleToRuleLocked returns the reason why a put_rule or delete_rule step may be invalid if it is sent now, or
// "" if none is known. The API's error cannot give that reason, because the API sees only IDs, and knows nothing
// of the other steps.
func (p *pendingWrites) obstacleToRuleLocked(w *write, state *cluster.State) string {
	if put := w.step.PutRule; put != nil && state.GroupNamed(put.Group) == nil {
		earlier := p.beforeLocked(w, script.Target{Group: put.Group})
		if len(earlier) > 0 && earlier[len(earlier)-1].step.PutGroup != nil {
			return "the creation of group " + put.Group + " was still pending, and rules do not queue behind it" +
				`; to wait for that step, give it an id and name it in "after"`
		}
	}
	if deletion := w.step.DeleteRule; deletion != nil && p.ids.rule(deletion.Name) == "" {
		return "rule " + deletion.Name + " had not been created"
	}
	return ""
}
