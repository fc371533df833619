package wlm

import (
	"cmp"
	"container/list"
	"maps"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
)

// queues decides which searches wait for a permit of node_limit, and which of them is next. Each bucket has a request
// queue of its own. The ledger's lock guards all of them, so a permit passes to a waiter in the critical section of
// its release, and no newcomer can take it in between. wait.go has the side of the waiting search.
//
// To settle a queue is to bring it up to date with the cluster state. That gives every free permit to a waiter. If the
// bucket can no longer have waiters, as after its group's deletion, settling dissolves the queue instead: all its
// searches start at once, without permits. As in OpenSearch, a queue is settled by each newcomer to its bucket, by the
// throttle's listener, and by a periodic sweep.
type queues struct {
	throttle *Throttle
	ledger   *ledger

	byBucket map[bucketKey]*list.List // Each list has at least one *waiter, the oldest first.
	inGroup  map[string]int           // inGroup counts the waiters of each group that has any.
	// state decides when a waiter leaves, whatever state that waiter has read. No lock is held while a caller reads the
	// published state, so another caller may bring a newer state first. The field has the newest of them.
	state    *cluster.State
	sequence uint64      // See [probe.Values].Sequence.
	sweeper  *time.Timer // The timer runs only while a search waits.
}

// waiter is a search in a request queue. Once left is closed, its fields no longer change.
type waiter struct {
	queues  *queues
	attempt attempt
	permit  *Permit
	since   time.Time
	place   *list.Element // place is nil once the search has left the queue.
	left    chan struct{}
	exit    exit
}

// exit describes the end of a wait.
type exit struct {
	reason   string // such as [probe.GotPermit]
	state    *cluster.State
	held     int // the permits in the bucket afterwards
	waited   time.Duration
	sequence uint64
}

func newQueues(t *Throttle) *queues {
	return &queues{
		throttle: t, ledger: &t.permits,
		byBucket: map[bucketKey]*list.List{}, inGroup: map[string]int{}, state: cluster.Empty(),
	}
}

// published returns the cluster state that searches can read now, or nil on a node without request queues. The caller
// must not hold the ledger's lock.
func (q *queues) published() *cluster.State {
	if q == nil {
		return nil
	}
	return q.throttle.Published()
}

func (q *queues) advanceLocked(published *cluster.State) {
	if published.Version() > q.state.Version() {
		q.state = published
	}
}

func (q *queues) nextSequenceLocked() uint64 {
	q.sequence++
	return q.sequence
}

// acquireOrJoin gives p a local permit and returns true, or else gives it a place in the queue if the search may wait
// and there is room. The searches that already wait come first.
func (q *queues) acquireOrJoin(a *attempt, p *Permit) (ok bool) {
	l, published := q.ledger, q.published()
	l.mu.Lock()
	defer l.mu.Unlock()
	q.advanceLocked(published)
	q.settleLocked(a.key)

	a.held = l.heldLocked(a.key)
	switch {
	case a.held < a.nodeLimit:
		a.held, ok = l.grantLocked(l.bucketLocked(a.key), a, p), true
	case a.queueSize == 0:
		return false
	case q.lengthLocked(a.key) >= a.queueSize, q.inGroup[a.key.group] >= cluster.MaxQueued:
		a.queueFull, a.groupFull = true, q.lengthLocked(a.key) < a.queueSize
	default:
		q.joinLocked(a, p)
		return false
	}
	a.sequence = q.nextSequenceLocked()
	return ok
}

func (q *queues) lengthLocked(key bucketKey) int {
	if waiters := q.byBucket[key]; waiters != nil {
		return waiters.Len()
	}
	return 0
}

func (q *queues) joinLocked(a *attempt, p *Permit) {
	if len(q.byBucket) == 0 {
		q.scheduleSweepLocked()
	}
	if q.byBucket[a.key] == nil {
		q.byBucket[a.key] = list.New()
	}
	a.sequence = q.nextSequenceLocked()
	w := &waiter{queues: q, attempt: *a, permit: p, since: time.Now(), left: make(chan struct{})}
	w.place = q.byBucket[a.key].PushBack(w)
	q.inGroup[a.key.group]++
	p.waiter = w

	// The search has decided by the state that it read. A newer state may have a free permit for it, or no such bucket.
	q.settleLocked(a.key)
}

// leaveLocked ends a wait.
func (q *queues) leaveLocked(w *waiter, reason string) {
	key := w.attempt.key
	q.byBucket[key].Remove(w.place)
	w.place = nil
	if q.byBucket[key].Len() == 0 {
		delete(q.byBucket, key)
	}
	q.inGroup[key.group]--
	if q.inGroup[key.group] == 0 {
		delete(q.inGroup, key.group)
	}
	if len(q.byBucket) == 0 {
		q.sweeper.Stop()
	}

	w.exit = exit{reason, q.state, q.ledger.heldLocked(key), time.Since(w.since), q.nextSequenceLocked()}
	close(w.left)
}

// cancel ends the wait of a cancelled search, unless that wait has just ended in another way.
func (w *waiter) cancel() {
	q := w.queues
	published := q.published()
	q.ledger.mu.Lock()
	defer q.ledger.mu.Unlock()
	q.advanceLocked(published)
	if w.place != nil {
		q.leaveLocked(w, probe.Cancelled)
	}
}

// handOverLocked passes a permit that was just released to the oldest waiter of its bucket. As in OpenSearch, it does
// not settle the queue. It does nothing on a node without request queues.
func (q *queues) handOverLocked(key bucketKey, published *cluster.State) {
	if q != nil {
		q.advanceLocked(published)
		q.admitOldestLocked(key)
	}
}

// admitOldestLocked gives a permit to the oldest waiter of a bucket. It returns false if the bucket has no waiter, or
// no free permit.
func (q *queues) admitOldestLocked(key bucketKey) bool {
	l, waiters := q.ledger, q.byBucket[key]
	if waiters == nil || l.heldLocked(key) >= nodeLimitOf(q.state, key.group) {
		return false
	}
	w := waiters.Front().Value.(*waiter)
	l.grantLocked(l.bucketLocked(key), &w.attempt, w.permit)
	q.leaveLocked(w, probe.GotPermit)
	return true
}

// nodeLimitOf returns the node_limit that a group states, or 0 if there is none or the group does not exist.
func nodeLimitOf(state *cluster.State, groupID string) (limit int) {
	if g := state.Group(groupID); g != nil {
		limit, _ = g.Throttling.Limits()
	}
	return limit
}

func (q *queues) settleLocked(key bucketKey) {
	if q.byBucket[key] == nil {
		return
	}
	if reason := whyDissolved(q.state, key); reason != "" {
		q.dissolveLocked(key, reason)
	}
	for q.admitOldestLocked(key) {
	}
}

// whyDissolved returns why no search can wait in a bucket under a state, or "" if one can. A smaller or removed queue
// is no such reason, and nor is a new shared_limit. Those only turn newcomers away.
func whyDissolved(state *cluster.State, key bucketKey) string {
	switch g := state.Group(key.group); {
	case g == nil:
		return probe.GroupDeleted
	case g.ResiliencyMode == cluster.Monitor:
		return probe.GroupMonitored
	case nodeLimitOf(state, key.group) == 0:
		return probe.NodeLimitRemoved
	case g.Throttling.Dimension() != key.by:
		return probe.ByChanged
	}
	return ""
}

func (q *queues) dissolveLocked(key bucketKey, reason string) {
	for waiters := q.byBucket[key]; waiters.Len() > 0; {
		q.leaveLocked(waiters.Front().Value.(*waiter), reason)
	}
}

// keysLocked returns the buckets that have waiters, in an order that does not depend on that of the map.
func (q *queues) keysLocked() []bucketKey {
	return slices.SortedFunc(maps.Keys(q.byBucket), func(a, b bucketKey) int {
		return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.by, b.by), cmp.Compare(a.principal, b.principal))
	})
}

// settleAll settles every queue.
func (q *queues) settleAll(published *cluster.State) {
	q.ledger.mu.Lock()
	defer q.ledger.mu.Unlock()
	q.advanceLocked(published)
	for _, key := range q.keysLocked() {
		q.settleLocked(key)
	}
}

// scheduleSweepLocked sets the timer for the next sweep. OpenSearch sweeps at every enforcement interval from the
// node's start, so the first sweep of a wait can come at any time within one interval.
func (q *queues) scheduleSweepLocked() {
	interval := q.state.EnforcementInterval()
	delay := interval - time.Since(time.Unix(0, q.throttle.started))%interval
	if q.sweeper == nil {
		q.sweeper = time.AfterFunc(delay, q.sweep)
	} else {
		q.sweeper.Reset(delay)
	}
}

// sweep settles every queue. If workload management is not enabled, it dissolves them, which nothing else does.
func (q *queues) sweep() {
	published, enabled := q.published(), q.throttle.enabled.Load()
	q.ledger.mu.Lock()
	defer q.ledger.mu.Unlock()
	q.advanceLocked(published)
	for _, key := range q.keysLocked() {
		if enabled {
			q.settleLocked(key)
		} else {
			q.dissolveLocked(key, probe.NotEnabled)
		}
	}
	if len(q.byBucket) > 0 {
		q.scheduleSweepLocked()
	}
}

// lengthsLocked returns the number of waiters in each bucket that has any. It returns nil on a node without request queues.
func (q *queues) lengthsLocked() map[bucketKey]int {
	if q == nil {
		return nil
	}
	lengths := make(map[bucketKey]int, len(q.byBucket))
	for key, waiters := range q.byBucket {
		lengths[key] = waiters.Len()
	}
	return lengths
}

// waiting returns how many searches of a group wait. It is 0 on a node without request queues.
func (q *queues) waiting(groupID string) int {
	if q == nil {
		return 0
	}
	q.ledger.mu.Lock()
	defer q.ledger.mu.Unlock()
	return q.inGroup[groupID]
}
