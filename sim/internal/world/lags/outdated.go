package lags

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// notableAfter is how long a limit must be outdated to be worth a mention. An update of a healthy cluster
// reaches all nodes within a few round trips.
const notableAfter = 250 * time.Millisecond

// limit has the settings of a group that decide whether a search is throttled. The zero value is no limit.
type limit struct {
	result.GroupLimit
}

// limitIn returns a group's limit in a cluster state. It assumes that shared buckets have owners, since the tracker
// follows the updates of limits, and not the membership.
func (t *Tracker) limitIn(s *cluster.State, group string) limit {
	on := wlm.ConditionsIn(s)
	on.HasOwners = nil
	inForce, _ := result.LimitInForce(&t.switches, s.Group(group), on) // It is zero if none applies.
	return limit{inForce}
}

// String returns a text such as "10 per node, by username", as in the table of loads.
func (l limit) String() string {
	text := l.LimitText()
	if l.Monitored {
		text += " (monitored)"
	}
	return text
}

// changedLimits returns the IDs of the groups whose limits differ between two states, and of all deleted groups.
func (t *Tracker) changedLimits(prev, next *cluster.State) (groups []string) {
	if prev.Mode() == next.Mode() && slices.Equal(prev.Groups(), next.Groups()) {
		return nil
	}
	for _, g := range next.Groups() {
		if t.limitIn(prev, g.ID) != t.limitIn(next, g.ID) {
			groups = append(groups, g.ID)
		}
	}
	for _, g := range prev.Groups() {
		if next.Group(g.ID) == nil {
			groups = append(groups, g.ID)
		}
	}
	return groups
}

// outdatedLimit is a period in which a node kept applying an old limit of a group, although another limit had
// been published.
type outdatedLimit struct {
	span
	node, group string
	old         limit
	// newer has the limit that the node should have applied: the cluster's limit at the node's first search of the
	// group in this period. If the cluster's limit was different at the last such search, that limit is a second
	// element. newer is nil if there was no search.
	newer []limit
	// reason says why the node lags, or is "". It is looked up once, at the first search after the span has
	// lasted for [notableAfter].
	reason   string
	lookedUp bool
}

// publishLocked handles a state that some node has published.
func (t *Tracker) publishLocked(s *cluster.State) {
	if s.Version() <= t.newest.Version() {
		return
	}
	changed := t.changedLimits(t.newest, s)
	t.newest = s
	for _, group := range changed {
		t.endUpdatesLocked(group)
		for _, n := range t.nodes {
			t.compareLocked(n, group)
		}
	}
}

// enforceLocked records that a node applies the limits of the state s to its searches from now on.
func (t *Tracker) enforceLocked(n *progress, s *cluster.State) {
	changed := t.changedLimits(n.enforced, s)
	n.enforced = s
	for _, group := range changed {
		t.compareLocked(n, group)
	}
}

// compareLocked is called after a group's limit has changed on a node or in the cluster. It compares the two
// limits, and begins or ends the node's [outdatedLimit] accordingly.
func (t *Tracker) compareLocked(n *progress, group string) {
	own, newest := t.limitIn(n.enforced, group), t.limitIn(t.newest, group)
	if o := n.outdated[group]; o != nil && (own == newest || own != o.old) {
		o.to = time.Now()
		delete(n.outdated, group)
	}
	if own != newest && n.outdated[group] == nil {
		n.outdated[group] = &outdatedLimit{from: time.Now(), node: n.name, group: group, old: own}
	}
}

// useLocked records that a node coordinates a search of a group.
func (t *Tracker) useLocked(n *progress, group string) {
	o := n.outdated[group]
	if o == nil {
		return
	}
	newest := t.limitIn(t.newest, group)
	if o.newer == nil {
		o.newer = []limit{newest}
		t.used = append(t.used, o)
	}
	o.newer = slices.Compact(append(o.newer[:1], newest))
	if !o.lookedUp && o.length() >= notableAfter {
		o.reason, o.lookedUp = t.reasonLocked(n), true
	}
}

// reasonLocked explains why a node's limit is outdated, in two cases that the faults in the report's timeline
// would not explain. Either the node has published the limit but does not enforce it yet, or it is the leader
// and waits for other nodes. In all other cases it returns "".
func (t *Tracker) reasonLocked(n *progress) string {
	if n.lag != nil && n.enforced == n.notified {
		return "a cluster's first limit applies only once a listener has seen it"
	}
	if n.name != t.leader || n.step != probe.ApplierReceived {
		return ""
	}
	var awaited []string
	for name, other := range t.nodes {
		if other != n && other.notified.Version() == n.notified.Version() {
			awaited = append(awaited, name)
		}
	}
	if awaited == nil {
		return ""
	}
	return "the leader applies an update last, and was waiting for " + listNames(awaited)
}

// Outdated helps to explain a 429 on a node. It returns nil except in three cases: the node's limit of the
// group is outdated now, one of the holders has an outdated shared limit that is too high, or an update of the
// limit is pending. Whether that lasts long enough to matter is only known later. So the result is a function
// to call after the run. It returns a clause for the explanation, or "" if the time was too short.
//
// holders has the coordinators whose searches hold the bucket's shared permits. Their limits matter too: the
// owner applies the limit in each request, so a coordinator that still has a higher limit can keep the bucket
// full for all other nodes.
func (t *Tracker) Outdated(node, group string, holders []string) (describe func() string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	newest := t.limitIn(t.newest, group)
	if n := t.nodes[node]; n != nil && n.outdated[group] != nil {
		return t.ifNotable(&n.outdated[group].span, "the limit was outdated: it had changed to "+newest.String())
	}
	for _, holder := range holders {
		n := t.nodes[holder]
		if n == nil {
			continue
		}
		if o := n.outdated[group]; o != nil && o.old.SharedLimit > newest.SharedLimit {
			return t.ifNotable(&o.span, holder+" held permits under an outdated limit of "+o.old.String())
		}
	}
	if updates := t.pending[group]; len(updates) > 0 {
		return t.ifNotable(&updates[0].span, "an update to "+updates[0].limit.String()+" was pending")
	}
	return nil
}

func (t *Tracker) ifNotable(s *span, text string) func() string {
	return func() string {
		t.mu.Lock()
		defer t.mu.Unlock()
		if s.length() < notableAfter {
			return ""
		}
		return text
	}
}
