package nodestate

import (
	"maps"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

// Tracker follows all nodes through their events. It must see every event in order, from the start of the nodes.
type Tracker struct {
	now       Moment
	processes map[processID]*Process
	// latest has, for each node, the process that has reported the node's last event. Two processes can have one
	// name, if a node joins under a name that is taken. displaced then has the other process, provided that it has
	// published a state.
	latest, displaced map[string]*Process
	limits            limits
	permits           permits
	queues            queues
}

// Moment is a point in the sequence of events, given as the number of events that a [Tracker] has observed. A page
// compares moments to highlight the values that a row has changed.
type Moment int

type processID struct {
	node        string
	incarnation int
}

// Process is a node from one start until it crashes or stops. Callers must not change it.
type Process struct {
	Node      string
	Down      bool   // The process has ended, or has yet to start.
	Published bool   // The process is running, and has published a cluster state.
	Version   uint64 // version of the published state
	Changed   Moment // when one of the fields above last changed

	// FirstLimitIsUnseen is set from the publication of a state with the cluster's first limit until the listeners
	// have seen it. With [wlm.GateListener], no limit applies meanwhile.
	FirstLimitIsUnseen bool

	unlimited        bool                 // No limit is in force in the published state.
	noGroupIsLimited bool                 // No group has a limit in the published state, whatever the WLM mode.
	counters         map[string]*Counters // by group
}

// Counters are the statistics of a group on a node.
type Counters struct {
	Exist     bool
	Throttled int // the counter total_throttled of _wlm/stats
	// OfOtherGroups is the part of Throttled that is due to other groups' searches, which a known bug counts here.
	OfOtherGroups int
	// ExistChanged and ThrottledChanged say when those fields last changed.
	ExistChanged, ThrottledChanged Moment
}

// Effect says what an event has changed.
type Effect struct {
	// Posthumous is set if the event is a named step (a point in a node's code that reports when it is reached) of
	// a process that has already crashed or stopped. The goroutines of a simulated process still reach such steps
	// while they exit. A killed process would do nothing, so the tracker ignores the event.
	Posthumous bool
	// Permit is the permit that was acquired, granted, released or freed, or nil.
	Permit *Permit
	// Buckets has the buckets whose number of permits or waiters has changed. It is valid until the next event.
	Buckets []BucketID
}

// New returns a tracker that has seen no event. If recorded is nil, a group's limit is known only once a search
// has read it, or if the group cannot have one; see [Tracker.Limit].
func New(recorded RecordedLimits) *Tracker {
	return &Tracker{
		processes: map[processID]*Process{},
		latest:    map[string]*Process{},
		displaced: map[string]*Process{},
		limits:    newLimits(recorded),
		permits:   newPermits(),
		queues:    queues{},
	}
}

// Now returns the moment of the last event.
func (t *Tracker) Now() Moment { return t.now }

// Process returns the current process of a node. If two running processes have that name, it prefers the one that
// has published a state, unless the last event has started or ended the other. The reason is that a newcomer whose
// name is taken can withdraw without any event, and would then seem to be current forever.
func (t *Tracker) Process(node string) *Process {
	p := t.latest[node]
	if p == nil {
		return &Process{Node: node, Down: true}
	}
	if other := t.Namesake(node); other != nil && !p.Published && p.Changed < t.now {
		return other
	}
	return p
}

// Namesake returns a second running process with a node's name, besides the process that has reported the node's
// last event. It returns nil if there is none, which is the normal case, or if that second process has published no
// cluster state.
func (t *Tracker) Namesake(node string) *Process {
	if other := t.displaced[node]; other != nil && !other.Down && other != t.latest[node] {
		return other
	}
	return nil
}

// Observe reads the next event.
func (t *Tracker) Observe(e *history.Event) Effect {
	t.now++
	t.permits.begin(t.now)
	var permit *Permit
	switch {
	case e.Kind == history.NodeStarted:
		t.start(e)
	case e.Kind == history.NodeCrashed || e.Kind == history.NodeStopped:
		p := t.start(e)
		*p = Process{Node: p.Node, Down: true, Changed: t.now}
		t.permits.processEnded(p)
		maps.DeleteFunc(t.queues, func(id BucketID, _ *Queue) bool { return id.Process == p })
	case isNamedStep(e):
		// Ignore the steps of a process that has ended. The events of a stored schedule have incarnation 0, even
		// after a restart. They need no such check, because their posthumous steps were left out when the schedule
		// was stored.
		if p := t.processes[processID{e.Node, e.Incarnation}]; p != nil && p.Down && e.Incarnation > 0 {
			return Effect{Posthumous: true}
		}
		permit = t.reach(t.start(e), e)
	}
	return Effect{Permit: permit, Buckets: t.permits.changed}
}

func isNamedStep(e *history.Event) bool { return probe.Step(e.Kind).About() != "" }

// start returns the running process of an event, and creates it if necessary. A node can reach its first
// named step before its start is recorded.
func (t *Tracker) start(e *history.Event) *Process {
	id := processID{e.Node, e.Incarnation}
	p := t.processes[id]
	if p == nil || p.Down {
		p = &Process{Node: e.Node, Changed: t.now, counters: map[string]*Counters{cluster.DefaultGroupID: {Exist: true}}}
		t.processes[id] = p
	}
	if before := t.latest[e.Node]; before != p {
		if before != nil && before.Published {
			t.displaced[e.Node] = before
		}
		t.latest[e.Node] = p
	}
	return p
}

// reach applies an event in which a running process has reached a named step in its code. It returns the permit
// that the event concerns, or nil.
func (t *Tracker) reach(p *Process, e *history.Event) *Permit {
	switch probe.Step(e.Kind) {
	case probe.ApplierPublished:
		p.Published, p.Version, p.Changed = true, e.Version, t.now
		p.unlimited = publishesNoLimit(e)
		noGroupWasLimited := p.noGroupIsLimited
		p.noGroupIsLimited = e.Detail != "" && !e.StepValues().Limited
		p.FirstLimitIsUnseen = noGroupWasLimited && !p.noGroupIsLimited
	case probe.ApplierNotified:
		p.FirstLimitIsUnseen = false
	case probe.MapWriteEnd:
		// The event does not say whether it has created or deleted the counters, but the two alternate.
		p.counters[e.Group] = &Counters{Exist: !p.Counters(e.Group).Exist, ExistChanged: t.now, ThrottledChanged: t.now}
	case probe.Counted:
		t.count(p.counters[e.Detail], e)
	case probe.AcquireBegin:
		t.limits.sawRequest(e)
		p.FirstLimitIsUnseen = false // The throttle's listener is not the last one.
	case probe.SharedAsk:
		t.limits.sawRequest(e)
		t.permits.waiting[requester{e.Node, e.Search}] = true
	case probe.SharedAnswered:
		t.permits.answered(e)
	case probe.Queued:
		t.queues.join(p.Bucket(e.Bucket), e.Search, t.now)
		t.permits.changed = append(t.permits.changed, p.Bucket(e.Bucket))
	case probe.Dequeued:
		t.queues.leave(p.Bucket(e.Bucket), e.Search, t.now)
		t.permits.changed = append(t.permits.changed, p.Bucket(e.Bucket))
	case probe.Acquired:
		return t.permits.add(p.Bucket(e.Bucket), e.Group, &Permit{Search: e.Search, Coordinator: e.Node, CountedBy: p})
	case probe.SharedGrant:
		return t.permits.granted(p, e)
	case probe.Released:
		return t.permits.released(p, e)
	case probe.SharedReturn:
		return t.permits.returned(p, e)
	}
	return nil
}

// count adds a throttled search to c, which are the counters that its event names. c is nil if the node did not
// count the search.
func (t *Tracker) count(c *Counters, e *history.Event) {
	if c == nil || !c.Exist {
		return
	}
	c.Throttled++
	c.ThrottledChanged = t.now
	if e.Detail != e.Group {
		c.OfOtherGroups++
	}
}

// Counters returns the counters of a group. A process that is down has none.
func (p *Process) Counters(group string) Counters {
	if c := p.counters[group]; c != nil {
		return *c
	}
	return Counters{}
}
