package wlm

import (
	"context"
	"log/slog"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/preempt/atomic"
)

// Config configures a [Throttle]. The zero value is profile reviewed.
type Config struct {
	Switches Switches
	// Node is this node's name, and Owners reaches the others for shared limits. nil:
	// groups have no shared limits.
	Node   string
	Owners Owners
	Seed   uint64       // seed of the hash that stands for a bucket in steps; any value will do
	Probe  *probe.Probe // nil: no steps are reported
	Log    *slog.Logger // nil: nothing is logged
	// CountFault simulates a broken statistics sink: if it returns an error or
	// panics, counting a rejection of the group fails. nil: counting never fails.
	CountFault func(group string) error
}

// Throttle admits the searches of one node.
type Throttle struct {
	Config               // with every switch set
	enabled  atomic.Bool // the cluster's mode is enabled
	permits  ledger
	counters registry

	duress  atomic.Bool // the node itself uses too much
	streaks [2]int      // how often in a row, by resource; only Enforce uses it

	limited atomic.Bool              // under gate: listener, whether a group had a limit when the listener ran
	canOwn  atomic.Pointer[[]string] // nodes, when the listener ran
	owned   owned                    // permits that this node has granted to others
	started int64                    // epoch nanoseconds
	asked   atomic.Uint64            // requests for shared permits so far
}

// New returns a throttle for the empty state. Its error lists every invalid switch.
func New(c Config) (*Throttle, error) {
	if err := c.Switches.fill(); err != nil {
		return nil, err
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	t := &Throttle{Config: c, started: time.Now().UnixNano()}
	t.counters.store(map[string]*counters{cluster.DefaultGroupID: {}})
	return t, nil
}

// Admit decides whether a search of a group may run. It returns nil if so, and a
// [*Rejection] if the group's limits are reached. While it waits for the owner of a
// shared bucket, ctx can end; the error is then its cause.
//
// The group's settings are those of state, the cluster state that the search has
// read. search is the name of the search in steps, and parent the permit of the
// search that started this one, or nil. If the search needs a permit, p holds it
// afterwards; p must not hold one before.
func (t *Throttle) Admit(ctx context.Context, state *cluster.State, groupID, search string, parent, p *Permit) error {
	p.reset()

	n := t.needOf(ctx, state, groupID)
	if n.node+n.shared == 0 {
		return nil
	}

	// A search that was started by a counted search is exempt, and so are the
	// searches that it starts itself.
	if t.Switches.Nested == NestedExempt && parent != nil && parent.counted {
		p.counted = true
		return nil
	}

	// Take a permit from the bucket on this node. If it is full, ask the owner of the
	// bucket that all nodes share. If that is full, too, reject the search.
	a := attempt{key: n.key, hash: n.key.hash(t.Seed), limit: n.node, search: search, version: state.Version()}
	held, said := 0, ""
	if n.node > 0 {
		t.reportStep(&a, probe.AcquireBegin, 0)
		var ok bool
		if held, ok = t.acquire(&a, p); ok {
			mustBeWithin(held, a.limit)
			p.counted = true
			t.reportStep(&a, probe.Acquired, held)
			return nil
		}
	}
	if n.shared > 0 {
		shared := a
		shared.hash, shared.limit = n.key.sharedHash(t.Seed), n.shared
		if said = t.acquireShared(ctx, &shared, p); said == SharedGranted {
			p.counted = true
			return nil
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if n.node == 0 {
			a = shared
		}
	}
	if t.Switches.Monitor == MonitorObserves && n.group.ResiliencyMode == cluster.Monitor {
		p.counted = true
		t.observe(&a, held)
		return nil
	}
	return t.reject(&n, &a, held, said)
}

// need is what a search needs: a permit of a bucket, by the limit of this node or by that
// which all nodes share. If both limits are 0, it needs none.
type need struct {
	group        *cluster.Group
	key          bucketKey
	node, shared int // limits
}

// needOf decides what a search of a group needs.
func (t *Throttle) needOf(ctx context.Context, state *cluster.State, groupID string) (n need) {
	// Only groups with a limit are throttled, and only in mode enabled.
	if !t.enabled.Load() || t.Switches.Gate == GateListener && !t.limited.Load() || groupID == "" || groupID == cluster.DefaultGroupID {
		return need{}
	}
	group := state.Group(groupID)
	if group == nil || group.Throttling == nil {
		return need{}
	}

	// Without a node that can own its buckets, a shared limit counts as not set.
	n.node, n.shared = group.Throttling.Limits()
	if n.shared > 0 && (t.Owners == nil || t.ownerOf("") == "") {
		n.shared = 0
	}

	// Invalid settings can come from an old snapshot. They must not block searches.
	if n.node+n.shared == 0 || len(group.Faults(t.Switches.DimensionKey)) > 0 {
		return need{}
	}

	// The whole group shares one bucket, or each user or role has its own. A search
	// without a user or role is then not throttled.
	n.group, n.key = group, bucketKey{group: group.ID, by: group.Throttling.Dimension()}
	if n.key.by != cluster.ByGroup {
		if n.key.value = t.Switches.valueOf(principalIn(ctx), n.key.by); n.key.value == "" {
			return need{}
		}
	}
	return n
}

// AdmitPage is [Throttle.Admit] for the next page of a scroll.
func (t *Throttle) AdmitPage(ctx context.Context, state *cluster.State, groupID, search string, p *Permit) error {
	if t.Switches.Scroll == ScrollFree {
		p.reset()
		return nil
	}
	return t.Admit(ctx, state, groupID, search, nil, p)
}

// observe counts a search that is over the limit of a group in mode monitor. The
// search runs even if it cannot be counted.
func (t *Throttle) observe(a *attempt, held int) {
	t.reportStep(a, probe.Observed, held)
	if _, err := t.count(a.key.group, func(c *counters) { c.wouldThrottle.Add(1) }); err != nil {
		t.Log.Warn("search over the limit of a monitored group was not counted", "group", a.key.group, "error", err)
	}
}

// reject counts a rejection and returns it. A rejection that cannot be counted is
// still returned, except under the known bug count_failure: swallows_rejection.
//
// said is what the owner of the shared bucket said, if it was asked.
func (t *Throttle) reject(n *need, a *attempt, held int, said string) error {
	t.reportStep(a, probe.Rejected, held)
	t.reportStep(a, probe.MapRead, held)
	countedOn, err := t.count(a.key.group, func(c *counters) { c.throttled.Add(1) })
	if t.Probe.On() {
		counted := a.event(probe.Counted, held)
		counted.Detail = countedOn
		t.Probe.At(counted)
	}
	if err != nil {
		if t.Switches.CountFailure == FailureSwallowsRejection {
			t.Log.Warn("search admitted although its bucket is full: its rejection could not be counted", "group", a.key.group, "error", err)
			return nil
		}
		t.Log.Warn("rejection was not counted", "group", a.key.group, "error", err)
	}
	r := &Rejection{Group: n.group.ID, Limit: n.node, Counted: countedOn != ""}
	if t.Switches.RejectionText == TextNamesGroup {
		r.named, r.name, r.key = true, n.group.Name, a.key
		r.shared, r.unavailable = n.shared, said == SharedSilent || said == SharedNotOwner
	}
	return r
}

func (t *Throttle) reportStep(a *attempt, step probe.Step, held int) {
	if t.Probe.On() {
		t.Probe.At(a.event(step, held))
	}
}

// ApplySettings applies the cluster's mode. The applier calls it before it
// publishes the next state, the order in which OpenSearch applies settings.
func (t *Throttle) ApplySettings(_, next *cluster.State) error {
	t.enabled.Store(next.Mode() == cluster.Enabled)
	return nil
}

// ClusterChanged creates the counters of new groups, deletes those of deleted
// groups, and logs a warning for each group whose settings have become invalid. The
// applier calls it after it has published the next state.
func (t *Throttle) ClusterChanged(prev, next *cluster.State) error {
	t.limited.Store(next.Limited())
	t.updateOwners(next)
	t.updateGroups(next)
	key := t.Switches.DimensionKey
	for _, g := range next.Groups() {
		before := prev.Group(g.ID)
		if g == before || before != nil && len(before.Faults(key)) > 0 {
			continue
		}
		if faults := g.Faults(key); len(faults) > 0 {
			t.Log.Warn("workload group has invalid settings and is not throttled", "group", g.ID, "faults", faults)
		}
	}
	return nil
}

// GroupHeaderName is the header with the id of a search's group. Clients may set it,
// and nodes add it to every message of the search. So a search that is started by
// another one has the same group.
const GroupHeaderName = "workloadGroupId"

// Tag returns the group of a search, given the group of its header and the group
// that the rules assign. Either may be "". If both are set, the header wins, or under
// group_header: put_once the search fails, even if the two are equal.
func (t *Throttle) Tag(header, assigned string) (groupID string, err error) {
	if header == "" {
		return assigned, nil
	}
	if assigned != "" && t.Switches.GroupHeader == HeaderPutOnce {
		return "", cluster.Errorf(cluster.IllegalArgument, "value for key [%s] already present", GroupHeaderName)
	}
	return header, nil
}
