package wlm

import (
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/preempt/sync"
)

// owned are the buckets of shared limits that this node owns, with their permits by id.
// After a change of the owners it may also have buckets that another node owns now.
type owned struct {
	mu      sync.Mutex
	buckets map[string]map[string]*grant
}

// grant is a permit that this node has given to a coordinator.
type grant struct {
	SharedRequest
	check time.Time // when to ask the coordinator whether the permit is still in use
}

// Grant decides on a coordinator's request for a permit. The limit is the one that the
// coordinator has read.
func (t *Throttle) Grant(r SharedRequest, now time.Time) SharedAnswer {
	if t.ownerOf(r.Bucket) != t.Node {
		return SharedAnswer{NotOwner: true}
	}
	held, granted := t.owned.add(r, now)
	if !granted {
		return SharedAnswer{}
	}
	t.reportShared(probe.SharedGrant, r, held)
	if t.ownerOf(r.Bucket) != t.Node { // since the first look
		t.Return(r)
		return SharedAnswer{NotOwner: true}
	}
	return SharedAnswer{Granted: true}
}

// add gives a permit unless the bucket is full, and returns how many it has then.
func (o *owned) add(r SharedRequest, now time.Time) (held int, granted bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	b := o.buckets[r.Bucket]
	if len(b) >= r.Limit {
		return len(b), false
	}
	if b == nil {
		b = map[string]*grant{}
		if o.buckets == nil {
			o.buckets = map[string]map[string]*grant{}
		}
		o.buckets[r.Bucket] = b
	}
	b[r.Permit] = &grant{r, now.Add(r.TTL)}
	return len(b), true
}

// Return takes a permit back from a coordinator. One that this node does not know is
// ignored.
func (t *Throttle) Return(r SharedRequest) {
	if held, known := t.owned.remove(r); known {
		t.reportShared(probe.SharedReturn, r, held)
	}
}

func (o *owned) remove(r SharedRequest) (held int, known bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	b := o.buckets[r.Bucket]
	if b[r.Permit] == nil {
		return len(b), false
	}
	delete(b, r.Permit)
	if len(b) == 0 {
		delete(o.buckets, r.Bucket)
	}
	return len(b), true
}

// Granted returns the permits that this node has given as an owner, sorted by id.
func (t *Throttle) Granted() []SharedRequest { return t.owned.pick(func(*grant) bool { return true }) }

// Old returns those of them that are to be checked by now; see [Throttle.InUse].
func (t *Throttle) Old(now time.Time) []SharedRequest {
	return t.owned.pick(func(g *grant) bool { return !g.check.After(now) })
}

func (o *owned) pick(wanted func(*grant) bool) (list []SharedRequest) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, b := range o.buckets {
		for _, g := range b {
			if wanted(g) {
				list = append(list, g.SharedRequest)
			}
		}
	}
	slices.SortFunc(list, func(a, b SharedRequest) int { return strings.Compare(a.Permit, b.Permit) })
	return list
}

// Keep sets when a permit is to be checked again.
func (t *Throttle) Keep(r SharedRequest, until time.Time) {
	t.owned.mu.Lock()
	defer t.owned.mu.Unlock()
	if g := t.owned.buckets[r.Bucket][r.Permit]; g != nil {
		g.check = until
	}
}

// updateOwners follows the nodes that can own shared buckets, and takes back the permits
// of those that have left or restarted.
func (t *Throttle) updateOwners(next *cluster.State) {
	names := next.Owners()
	t.canOwn.Store(&names)
	for _, r := range t.Granted() {
		if processGone(next.Node(r.Node), r.started()) {
			t.Return(r)
		}
	}
}

// processGone reports whether a node's entry in the cluster state shows that its process with a
// start time is no longer a member. An entry about an earlier process does not: an owner may apply
// it after it has granted permits to the next.
func processGone(n *cluster.Node, started int64) bool {
	if n == nil || n.Started > started {
		return true
	}
	return n.Left && (n.Started == started || n.Started == 0)
}

// ReclaimBefore releases the shared permits granted to the processes of a node that started
// before a time, in epoch nanoseconds. It is for restarts that the cluster state does not show.
func (t *Throttle) ReclaimBefore(node string, started int64) {
	for _, r := range t.owned.pick(func(g *grant) bool { return g.Node == node && g.started() < started }) {
		t.Return(r)
	}
}

func (t *Throttle) reportShared(step probe.Step, r SharedRequest, held int) {
	if !t.Probe.On() {
		return
	}
	key := keyOf(r.Bucket)
	t.Probe.At(probe.Event{Step: step, Group: key.group, Search: r.Search, Bucket: key.sharedHash(t.Seed), Held: held, Limit: r.Limit, Detail: r.Node})
}
