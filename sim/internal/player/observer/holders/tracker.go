package holders

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// A holder that is a load has the load's name. These constants name the other holders. A load's name has no space,
// so it cannot be confused with them.
const (
	// StepPrefix precedes the ID of a search step.
	StepPrefix = "search "
	// OtherHolder stands for the searches that neither a load nor a step of the file has sent, such as those
	// of a Go test's own client.
	OtherHolder = "other searches"
)

// Config connects a [Tracker] with a run. All functions are required. The tracker holds no lock while it
// calls them.
type Config struct {
	// HolderOf returns the load or step that has sent the request with an ID, and whether the request is
	// a retry.
	HolderOf func(request string) (holder string, retry bool)
	// Charged returns the name of the user or role against whose limit a principal's searches count.
	Charged func(wlm.Principal, cluster.Attribute) string
	// Cluster returns a view of the cluster as it is now.
	Cluster func() Cluster
	// MaySwallow is true if a node lets a throttled search run when it fails to count that search in its
	// statistics; see swallowed.go.
	MaySwallow bool
}

// Cluster is a view of the nodes at one moment.
type Cluster interface {
	// Waits calls visit for everything that the given searches are waiting for. It also does so for any other
	// search that is in a search pool, or that a fault has stopped at a [probe.Step]. visit can call wait to get
	// the [Wait] as a given coordinator sees it. The Wait is computed only on demand, because the caller needs it
	// for few of the searches.
	Waits(searches []string, visit func(search string, wait func(coordinator string) Wait))
	// Idle returns what a search is waiting for if it has no request in flight. index is the search's index
	// expression, or "" if that is unknown.
	Idle(coordinator, index string) Wait
	// Obstacle returns what keeps the node peer from responding to a coordinator, such as "paused". It returns ""
	// if it knows no reason.
	Obstacle(coordinator, peer string) string
	// Threads calls visit for each request that occupies threads of a node's search pool.
	Threads(node string, visit func(search string, threads int))
	// QueueOf returns the [Wait] of a search that is in a node's search queue.
	QueueOf(node string) Wait
	// NodeLimit returns the node_limit that a node has for a group. It returns 0 if the group has no node_limit
	// for the attribute by, or if the node cannot serve a search now.
	NodeLimit(node, group string, by cluster.Attribute) int
	// MaxDelay returns the longest time for which the faults behind a wait can hold up one request. It
	// returns false if there is no such bound.
	MaxDelay(coordinator string, w Wait) (time.Duration, bool)
	// Outdated checks whether node has an outdated limit for a group, or an update of that limit is pending. It
	// also checks whether one of holders, the coordinators that hold the bucket's shared permits, still has a
	// higher shared limit than the current one. If none of this applies, Outdated returns nil. Otherwise it returns
	// a function that must be called after the run. That function describes the outdated limit, or returns "" if
	// the limit was outdated only for a moment.
	Outdated(node, group string, holders []string) (describe func() string)
}

// Attempt describes one attempt of a load's request. Each retry of the request is a new attempt.
type Attempt struct {
	// Segment is the time of the run's last change, such as a fault or an update, before the client first sent the
	// search. The 429 counts for the period that contains this time.
	Segment     time.Duration
	At          time.Duration // The attempt begins at this time on the scenario's clock.
	Coordinator string
	Principal   *wlm.Principal
	Index       string
	GivesUp     time.Time // The client disconnects at this time, unless it is zero.

	Coordinators []string // The load is balanced over these nodes.
	// FailedOverFrom is set if the client sends this attempt to a new coordinator because it got no response from
	// an earlier one. It names the earlier coordinator, or the first if several in a row did not respond.
	FailedOverFrom string
}

// trackedAttempt is an attempt in flight.
type trackedAttempt struct {
	Attempt
	since time.Time
	// backlog is set if the attempt had to wait on its coordinator, because that node was paused or a fault stopped
	// searches at a [probe.Step]; see [Tracker.Resuming]. It becomes the initial [stall] of each permit that the
	// attempt acquires afterwards.
	backlog *stall
	// denied has the attempt's requests for a shared permit that got none. Each is removed when its search is
	// throttled. If the search is cancelled instead, no further event comes for it. The list is therefore part of
	// the attempt, so that such a request is forgotten when the attempt ends.
	denied []sharedRequest
	// fullPools lists, for each search of the attempt, the nodes whose pools have rejected its tasks. The tasks of
	// a nested or remote search count for the search that started it.
	fullPools  map[string][]string
	rejections []rejection
}

// fileTime converts a time during the attempt to the scenario's clock.
func (a *trackedAttempt) fileTime(now time.Time) time.Duration { return a.At + now.Sub(a.since) }

// sharedRequest is a search's request for a shared permit.
type sharedRequest struct {
	search searchID
	bucket bucketID
	limit  int
	reply  string // the owner's reply if the request got no permit, such as [wlm.SharedFull]; otherwise ""
}

// takeDenied removes and returns a search's request that got no shared permit, if there is one.
func (a *trackedAttempt) takeDenied(search searchID) (sharedRequest, bool) {
	i := slices.IndexFunc(a.denied, func(r sharedRequest) bool { return r.search == search })
	if i < 0 {
		return sharedRequest{}, false
	}
	r := a.denied[i]
	a.denied = slices.Delete(a.denied, i, i+1)
	return r, true
}

// Tracker follows the permits of a run. It is safe for concurrent use. On a nil Tracker, the methods do
// nothing.
type Tracker struct {
	config Config

	mu       sync.Mutex
	buckets  buckets
	attempts map[string]trackedAttempt  // The key is the ID of the attempt.
	requests map[searchID]sharedRequest // These searches have a shared permit, or are waiting for one.
	local    map[searchID]bucketID      // These searches have a node_limit permit.
	tallies  map[tallyKey]*tally
	// waiters has the searches of loads that are in a request queue, and have seen no fault begin there.
	waiters map[searchID]*tally
	leaks   leaks
	// outdated has the outdated limits that inspections have found; see [Tracker.tallyOutdated].
	outdated []outdatedSample
	credit   int // See [creditPerAttempt].

	pools map[poolKey]*poolTally
	// mergeRejectedAt has, by node, the last time at which the node's pool rejected a task that the node runs as a
	// coordinator, such as a merge.
	mergeRejectedAt map[string]time.Time
}

// New returns a tracker for a run in which no permit is held yet.
func New(c Config) *Tracker {
	return &Tracker{
		config: c, buckets: buckets{}, attempts: map[string]trackedAttempt{},
		requests: map[searchID]sharedRequest{}, local: map[searchID]bucketID{}, tallies: map[tallyKey]*tally{},
		waiters: map[searchID]*tally{}, pools: map[poolKey]*poolTally{}, mergeRejectedAt: map[string]time.Time{},
		leaks: leaks{found: map[bucketID]bool{}, pending: map[searchID]localRequest{}},
	}
}

// Begin must be called before a load sends an attempt. Only the 429s of such attempts are explained. The permits of
// all searches are tracked, though, so a step's search can be named as a holder.
func (t *Tracker) Begin(id string, a Attempt) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	// If an earlier attempt has the same ID, record the times of its 429s before its entry is overwritten.
	t.attempts[id].recordRejectionTimes()
	t.attempts[id] = trackedAttempt{Attempt: a, since: time.Now()}
	t.credit += creditPerAttempt
}

// End forgets an attempt that its node has finished.
func (t *Tracker) End(id string) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.attempts[id].recordRejectionTimes()
	delete(t.leaks.pending, searchID{t.attempts[id].Coordinator, id}) // It may have been cancelled in a plugin's limiter.
	delete(t.attempts, id)
}

// SawStep must be called with each [probe.Step] that a running node reaches.
func (t *Tracker) SawStep(e *probe.Event) {
	if t == nil {
		return
	}
	search := searchID{e.Node, e.Search}
	switch e.Step {
	case probe.AcquireBegin, probe.SharedAsk, probe.Observed, probe.Rejected, probe.Queued, probe.Dequeued:
		t.mu.Lock()
		t.leaks.sawStep(e, t.buckets)
		if e.Step == probe.Dequeued {
			delete(t.waiters, search)
		}
		t.mu.Unlock()
	}
	switch e.Step {
	case probe.Acquired:
		t.acquire(bucketID{e.Node, e.Bucket, false}, search)
	case probe.Released:
		t.release(bucketID{e.Node, e.Bucket, false}, search)
	case probe.SharedGrant:
		t.acquire(bucketID{e.Node, e.Bucket, true}, searchID{e.Detail, e.Search})
	case probe.SharedReturn:
		t.release(bucketID{e.Node, e.Bucket, true}, searchID{e.Detail, e.Search})
	case probe.SharedAsk, probe.SharedAnswered:
		t.sawRequest(search, e)
	// Either event shows that the search runs. Merged is needed because a search without shards does not fan out.
	case probe.FannedOut, probe.Merged:
		if t.config.MaySwallow {
			t.sawAdmitted(search)
		}
	case probe.Rejected, probe.Queued:
		if i := t.count(search, e); i != nil {
			t.inspect(i)
		}
	}
}

// SearchEnded must be called when a node has finished a search. Normally the search has reported the release of its
// permit by then. If a bug has made it skip that step, the permit has leaked, and the search is no longer its holder.
func (t *Tracker) SearchEnded(node, name string) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	search := searchID{node, name}
	if id, held := t.local[search]; held {
		t.buckets.release(id, search, time.Now())
		delete(t.local, search)
	}
	delete(t.requests, search)
}

// SawOwner records the node to which a search sends its request for a shared permit. The events of the steps do
// not name that node. Without this call, the search's own node counts as the owner.
func (t *Tracker) SawOwner(coordinator, search, owner string) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	id := searchID{coordinator, search}
	if r, asked := t.requests[id]; asked {
		r.bucket.node = owner
		t.requests[id] = r
	}
}

// FaultBegins must be called when a fault begins. From then on, the time for which a permit is held no longer
// counts for earlier 429s. Otherwise a long pause would prolong the permits that were held at those 429s, and the
// period before the pause would report that they were held for the length of the pause.
func (t *Tracker) FaultBegins() {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.buckets.settleAges(time.Now())
	for _, sum := range t.waiters {
		sum.metFault++
	}
	clear(t.waiters)
}

// NodeEnded forgets the buckets and searches of a node that has crashed or stopped. The shared permits
// that other nodes have granted to it stay in use until their owners release them.
func (t *Tracker) NodeEnded(node string) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.buckets.settleAges(time.Now())
	maps.DeleteFunc(t.buckets, func(id bucketID, _ *bucket) bool { return id.node == node })
	maps.DeleteFunc(t.requests, func(id searchID, _ sharedRequest) bool { return id.coordinator == node })
	maps.DeleteFunc(t.local, func(id searchID, _ bucketID) bool { return id.coordinator == node })
	maps.DeleteFunc(t.waiters, func(id searchID, _ *tally) bool { return id.coordinator == node })
	maps.DeleteFunc(t.leaks.found, func(id bucketID, _ bool) bool { return id.node == node })
	maps.DeleteFunc(t.leaks.pending, func(id searchID, _ localRequest) bool { return id.coordinator == node })
}

func (t *Tracker) acquire(id bucketID, search searchID) {
	request := searchname.Request(search.name)
	holder, retry := t.config.HolderOf(request)
	p := &permit{search: search, since: time.Now(), retry: retry, shared: id.shared}
	t.mu.Lock()
	defer t.mu.Unlock()
	attempt := t.attempts[request]
	p.failedOverFrom = attempt.FailedOverFrom
	if attempt.backlog != nil {
		p.stall = *attempt.backlog
	}
	t.buckets.acquire(id, holder, p)
	if !id.shared {
		t.local[search] = id
	}
	delete(t.leaks.pending, search)
}

// release handles the end of a search on its coordinator, or the return of a shared permit to its owner.
func (t *Tracker) release(id bucketID, search searchID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.buckets.release(id, search, time.Now())
	if !id.shared {
		delete(t.local, search)
		delete(t.requests, search)
	}
}

func (t *Tracker) sawRequest(search searchID, e *probe.Event) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if e.Step == probe.SharedAsk {
		t.requests[search] = sharedRequest{search: search, bucket: bucketID{e.Node, e.Bucket, true}, limit: e.Limit}
		return
	}
	r, asked := t.requests[search]
	if !asked || e.Detail == wlm.SharedGranted {
		return
	}
	delete(t.requests, search)
	r.reply = e.Detail
	id := searchname.Request(search.name)
	if attempt, ofLoad := t.attempts[id]; ofLoad {
		attempt.denied = append(attempt.denied, r)
		t.attempts[id] = attempt
	}
}

// count adds a 429, or the start of a wait, to its [tally], together with the holders of the buckets that were full. If this 429 is due to
// be inspected (see [tally.dueWeight]), it returns the [inspection] to carry out, and otherwise nil.
func (t *Tracker) count(search searchID, e *probe.Event) *inspection {
	now := time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	id := searchname.Request(search.name)
	attempt, ofLoad := t.attempts[id]
	if !ofLoad {
		return nil
	}

	request, asked := attempt.takeDenied(search)
	key := tallyKey{segment: attempt.Segment, group: e.Group, by: cluster.Attribute(e.Detail), reply: request.reply}
	key.queued = e.Step == probe.Queued
	if e.Values.QueueFull {
		key.queueFull, key.groupFull, key.by = true, e.Values.GroupFull, cluster.Attribute(e.Values.By)
	}
	if t.config.MaySwallow {
		key.coordinator = e.Node
	}
	// Find out whether the coordinator's own bucket was full. The event normally has the bucket and limit of the
	// coordinator's node_limit. If the group has only a shared limit, it has the shared bucket instead.
	hasLocal := !asked || e.Bucket != request.bucket.hash
	if hasLocal {
		own := bucketID{e.Node, e.Bucket, false}
		key.nodeLimit = e.Limit
		key.leaked = t.leaks.found[own] && t.buckets.held(own) < e.Limit && e.Held >= e.Limit
	}
	if request.reply == wlm.SharedFull {
		key.sharedLimit = request.limit
	}

	sum := t.tallies[key]
	if sum == nil {
		sum = newTally()
		t.tallies[key] = sum
	}
	sum.throttled++
	if key.queued {
		sum.times.include(attempt.fileTime(now))
		t.waiters[search] = sum
	} else {
		attempt.rejections = append(attempt.rejections, rejection{search, sum, attempt.fileTime(now)})
		t.attempts[id] = attempt
	}

	var local, shared []*share
	if hasLocal {
		local = t.buckets.sharesOf(bucketID{e.Node, e.Bucket, false})
		sum.nodes[e.Node]++
		sum.hadRoom = sum.hadRoom || e.Held < e.Limit
	}
	if asked {
		sum.owners[request.bucket.node]++
	}
	if request.reply == wlm.SharedFull {
		shared = t.buckets.sharesOf(request.bucket)
	}
	sum.addShares(local, now)
	sum.addShares(shared, now)

	weight := sum.dueWeight(len(t.tallies))
	if weight == 0 {
		return nil
	}
	i := &inspection{
		tally: sum, weight: weight, now: now,
		group: e.Group, by: key.by, principal: attempt.Principal, coordinator: e.Node, search: e.Search,
	}
	if request.reply == wlm.SharedSilent {
		i.silentOwner = request.bucket.node
	}
	if hasLocal {
		i.heldElsewhere = t.buckets.heldElsewhere(e.Node, e.Bucket, attempt.Coordinators)
	}
	t.addSubjectsLocked(i, local)
	t.addSubjectsLocked(i, shared)
	return i
}

// addSubjectsLocked adds the permits of a bucket to an inspection.
func (t *Tracker) addSubjectsLocked(i *inspection, shares []*share) {
	for _, s := range shares {
		i.subjects = slices.Grow(i.subjects, s.permits.Len())
		for e := s.permits.Front(); e != nil; e = e.Next() {
			p := e.Value.(*permit)
			attempt := t.attempts[searchname.Request(p.search.name)]
			one := subject{permit: p, index: attempt.Index}
			one.abandoned = !attempt.GivesUp.IsZero() && i.now.After(attempt.GivesUp)
			if _, inUse := t.requests[p.search]; p.shared && !inUse {
				one.found.add(Wait{Kind: result.WaitEnded})
			}
			i.subjects = append(i.subjects, one)
		}
	}
}
