package limiterjudge

import (
	"math"
	"slices"
	"sort"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

const (
	// Grace is how long a search may wait beside a free permit, as it does in a limiter that polls.
	Grace = time.Second
	// Never is the time of an event that has not happened. Adding a duration to it does not overflow.
	Never = time.Duration(math.MaxInt64 / 2)
	// Unlimited is the limit of a group that is not throttled at all.
	Unlimited = math.MaxInt
)

// Judge has the cluster states and the calls of one limiter. The zero value is ready for use. The exported fields
// must be set before the first question about a denial or a wait, and all calls must have been added by then.
type Judge struct {
	// Lenient lets the limiter learn of a release or of a cluster state up to [Grace] late. It also lets the limiter
	// apply the lower limit of one search to another search.
	Lenient bool
	// Slow says that even the grant of a free permit takes time, as with a remote store. Such a limiter may have
	// decided at any time of a call.
	Slow bool
	// Orphans counts, by the ID of their group, the permits that earlier processes of the node held when they
	// crashed. A limiter with a store outside the node may count them until their leases expire.
	Orphans map[string]int
	// RequestQueue says that the calls are waits in the node's own request queue. A waiter must then follow the
	// published limit, whether that is higher or lower than its own; see queue.go.
	RequestQueue bool

	updates []update
	buckets map[uint64]*bucket
	// raisesWaiters is true once a search has got a permit that only a raised limit allowed.
	raisesWaiters bool
	// sweepEvery is the longest interval between two sweeps of the request queues that any state has had.
	sweepEvery time.Duration

	// These fields are derived from the calls by [Judge.index].
	indexed      bool
	fastestGrant time.Duration
	finishes     []time.Duration // finishes has the time of each return and release, in order.
}

// update is a version of the cluster state. It was visible to searches from published on, and all listeners had
// seen it at notified.
type update struct {
	state               *cluster.State
	published, notified time.Duration
}

// Call is one call of Acquire.
type Call struct {
	Bucket uint64 // Bucket is any number that identifies the bucket.
	Group  string // Group is the ID of the bucket's group.
	Limit  int
	Read   uint64 // Read is the version of the cluster state that the search has read.

	Began, Returned time.Duration
	// Cancelled is true if the context had ended when the call returned. A call is a denial if it is neither
	// Granted nor Cancelled.
	Granted, Cancelled bool
}

// mayHaveHeld reports whether the limiter may have set a permit aside for the call. It may have done so even for a
// search that then gave up.
func (c *Call) mayHaveHeld() bool { return c.Granted || c.Cancelled }

type bucket struct {
	byLimit  map[int][]Call  // byLimit has the calls of each limit.
	released []time.Duration // released includes the returns of cancelled calls that got no permit.
	acquired []time.Duration // acquired has the result of [Judge.heldFrom] for each call that may have held a permit.
	// granted and freed have only the returns with a permit, and the releases. They show what was certainly held.
	granted, freed []time.Duration
	// firstFull caches, for each limit, when the bucket first held that many permits.
	firstFull map[int]time.Duration
}

// Publish records that searches can read a state from now on. The versions must increase.
func (j *Judge) Publish(state *cluster.State, at time.Duration) {
	j.updates = append(j.updates, update{state, at, Never})
	j.sweepEvery = max(j.sweepEvery, state.EnforcementInterval())
}

// Notify records that all listeners have seen the published states up to a version.
func (j *Judge) Notify(version uint64, at time.Duration) {
	for i := j.after(version) - 1; i >= 0 && j.updates[i].notified == Never; i-- {
		j.updates[i].notified = at
	}
}

// Add records a call that has returned.
func (j *Judge) Add(c Call) {
	if j.buckets == nil {
		j.buckets = map[uint64]*bucket{}
	}
	b := j.buckets[c.Bucket]
	if b == nil {
		b = &bucket{byLimit: map[int][]Call{}, firstFull: map[int]time.Duration{}}
		j.buckets[c.Bucket] = b
	}
	b.byLimit[c.Limit] = append(b.byLimit[c.Limit], c)
	if c.Granted {
		b.granted = append(b.granted, c.Returned)
	} else if c.Cancelled {
		b.released = append(b.released, c.Returned)
	}
}

// Release records the release of a permit. It ignores a bucket that has had no call.
func (j *Judge) Release(bucket uint64, at time.Duration) {
	if b := j.buckets[bucket]; b != nil {
		b.released, b.freed = append(b.released, at), append(b.freed, at)
	}
}

// index sorts the recorded times, once.
func (j *Judge) index() {
	if j.indexed {
		return
	}
	j.indexed, j.fastestGrant = true, Never
	for _, b := range j.buckets {
		for _, calls := range b.byLimit {
			for _, c := range calls {
				if c.mayHaveHeld() {
					b.acquired = append(b.acquired, j.heldFrom(c))
				}
				if c.Granted && !c.Cancelled {
					j.fastestGrant = min(j.fastestGrant, c.Returned-c.Began)
				}
				j.finishes = append(j.finishes, c.Returned)
			}
		}
		for _, times := range [][]time.Duration{b.acquired, b.released, b.granted, b.freed} {
			slices.Sort(times)
		}
		j.finishes = append(j.finishes, b.released...)
	}
	slices.Sort(j.finishes)
}

// heldFrom returns the earliest time at which the limiter may have set a permit aside for a call.
func (j *Judge) heldFrom(c Call) time.Duration {
	switch {
	case j.Lenient:
		return max(c.Began, c.Returned-Grace)
	case j.Slow:
		return c.Began
	}
	return c.Returned
}

// lateness returns how late the limiter may learn of a release or of a cluster state.
func (j *Judge) lateness() time.Duration {
	if j.Lenient {
		return Grace
	}
	return 0
}

// after returns the index of the first update that is newer than a version.
func (j *Judge) after(version uint64) int {
	return sort.Search(len(j.updates), func(i int) bool { return j.updates[i].state.Version() > version })
}

// LimitOf returns the node_limit of a group. It is [Unlimited] if the group is not throttled at all, and 0 if the
// group has only a shared limit.
func LimitOf(s *cluster.State, groupID string) int {
	g := s.Group(groupID)
	if g == nil || s.Mode() != cluster.Enabled {
		return Unlimited
	}
	if node, shared := g.Throttling.Limits(); node > 0 || shared > 0 {
		return node
	}
	return Unlimited
}

func countBefore(sorted []time.Duration, at time.Duration) int {
	n, _ := slices.BinarySearch(sorted, at)
	return n
}
