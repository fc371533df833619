package limiterjudge

import (
	"cmp"
	"slices"
	"sort"
	"time"
)

// ShortWait is the longest time in Acquire that does not count as a wait in a queue.
const ShortWait = 10 * time.Millisecond

// Room describes the free permits at a needless denial.
type Room struct {
	Held, Limit int
	// FreeFor is how long a permit had been free, counted from the latest cluster state at the earliest.
	FreeFor time.Duration
}

// NeedlessDenial reports whether a denial was needless: a permit was free during the whole instant in which the
// call returned. The order of one instant's events does not matter, so the limiter may hand its releases to other
// goroutines. For a [Judge.Slow] limiter, the permit must have been free during the whole call.
//
// A [Judge.Lenient] judge also wants the permit to have been free for [Grace]. A queue's timeout can be shorter than
// that, so the last three quarters of a wait are enough too.
func (j *Judge) NeedlessDenial(c Call) (room Room, needless bool) {
	j.index()
	waited := c.Returned - c.Began
	decided, late := period{c.Returned, c.Returned + 1}, j.lateness()
	switch {
	case j.Lenient && j.wasRetired(c):
		return Room{}, false
	case j.Lenient && j.Slow:
		late += waited
	case j.Lenient && waited > ShortWait:
		late = min(late, waited*3/4)
	case j.Slow:
		decided.from = c.Began
	}
	if len(j.excuses(c, decided, late)) > 0 {
		return Room{}, false
	}
	return j.roomAt(c), true
}

// NeedlessWait returns the longest time for which a call waited while its bucket had room. Up to [Grace] is normal.
func (j *Judge) NeedlessWait(c Call) (longest time.Duration) {
	j.index()
	wait, late := period{c.Began, c.Returned}, j.lateness()
	if j.Slow {
		wait.to -= j.fastestGrant // This much of the call is the round trip to the limiter's store.
	}
	if wait.isEmpty() {
		return 0
	}

	excuses := j.excuses(c, wait, late)
	if j.Slow { // A slow limiter may serve one call after the other, even those of other buckets.
		for _, at := range j.finishes[countBefore(j.finishes, wait.from-Grace):countBefore(j.finishes, wait.to)] {
			excuses = append(excuses, period{at, at + Grace})
		}
	}
	slices.SortFunc(excuses, func(a, b period) int { return cmp.Compare(a.from, b.from) })

	excusedUntil := wait.from
	for _, excuse := range append(excuses, period{wait.to, wait.to}) {
		if excuse.from > excusedUntil {
			// An excuse outlasts its cause by late, and by the instant of that cause.
			longest = max(longest, excuse.from-max(wait.from, excusedUntil-late-1))
		}
		excusedUntil = max(excusedUntil, excuse.to)
	}
	return longest
}

// period includes the instant from, but not the instant to.
type period struct{ from, to time.Duration }

func (p period) isEmpty() bool          { return p.from >= p.to }
func (p period) within(q period) period { return period{max(p.from, q.from), min(p.to, q.to)} }

// ceiling is a limit that the limiter may apply to a call during a period.
type ceiling struct {
	period
	limit int
}

// excuses returns the parts of a period in which the limiter may have seen no room for a call, in any order. It may
// learn of releases and of cluster states late by the given time.
func (j *Judge) excuses(c Call, during period, late time.Duration) (all []period) {
	b := j.buckets[c.Bucket]
	// The call's own permit is no reason to refuse it.
	others, withOwn := during, period{}
	if c.mayHaveHeld() {
		others.to = min(during.to, j.heldFrom(c))
		withOwn = period{j.heldFrom(c), Never}.within(during)
	}
	for _, ceiling := range j.ceilings(c, late) {
		all = b.appendFull(all, ceiling.within(others), ceiling.limit, late)
		all = b.appendFull(all, ceiling.within(withOwn), ceiling.limit+1, late)
	}
	return all
}

// appendFull appends the parts of a period in which the bucket held at least limit permits. A permit counts as held
// in the instants of its grant and of its release, and for the time late after that.
func (b *bucket) appendFull(full []period, during period, limit int, late time.Duration) []period {
	for at := during.from; at < during.to; {
		acquired, released := countBefore(b.acquired, at+1), countBefore(b.released, at-late)
		next := during.to
		if acquired-released < limit {
			// The bucket cannot be full before it has made up for the missing permits.
			if last := released + limit - 1; last < len(b.acquired) {
				next = min(next, b.acquired[last])
			}
		} else {
			// It stays full until the surplus and one more permit have been released.
			if first := acquired - limit; first < len(b.released) {
				next = min(next, b.released[first]+late+1)
			}
			full = append(full, period{at, next})
		}
		at = next
	}
	return full
}

// ceilings returns the call's own limit, and each lower one that the limiter may apply to the call.
func (j *Judge) ceilings(c Call, late time.Duration) []ceiling {
	if j.RequestQueue {
		return j.ceilingsInQueue(c)
	}
	all := []ceiling{{period{0, Never}, c.Limit}}
	add := func(from, to time.Duration, limit int) {
		if limit < c.Limit && to > c.Began {
			all = append(all, ceiling{period{from, to}, limit})
		}
	}

	// The limiter may apply a lowered limit to the searches that have read an older state.
	for _, u := range j.updates[j.after(c.Read):] {
		if u.published > c.Returned {
			break
		}
		if j.Slow {
			u.published = c.Began
		}
		add(u.published, Never, LimitOf(u.state, c.Group))
	}
	if orphans := j.Orphans[c.Group]; orphans > 0 {
		add(0, j.buckets[c.Bucket].firstFullAt(c.Limit), c.Limit-orphans)
	}
	if !j.Lenient {
		return all
	}

	// It may keep an old limit until its listener has seen a new one.
	replaced := Never
	for _, u := range slices.Backward(j.updates) {
		if limit := LimitOf(u.state, c.Group); limit > 0 && limit != Unlimited {
			add(u.published, replaced+late+1, limit)
			replaced = u.notified
		}
	}

	// It may use the limit of its latest call. It may also let nobody pass a waiter with an old limit, unless it has
	// shown that it gives such waiters the new limit.
	for limit, calls := range j.buckets[c.Bucket].byLimit {
		if limit >= c.Limit {
			continue
		}
		for _, other := range calls {
			if other.Began >= c.Began {
				add(other.Began, Never, limit)
			} else if !j.raisesWaiters || j.wasStale(other) {
				add(other.Began, other.Returned+late+1, limit)
			}
		}
	}
	return all
}

// firstFullAt returns when the bucket first held limit permits for certain, or [Never]. No orphan was counted from
// then on.
func (b *bucket) firstFullAt(limit int) time.Duration {
	if at, known := b.firstFull[limit]; known {
		return at
	}
	b.firstFull[limit] = Never
	for i, at := range b.granted {
		if i+1-countBefore(b.freed, at+1) >= limit {
			b.firstFull[limit] = at
			break
		}
	}
	return b.firstFull[limit]
}

// wasStale reports whether a newer state than the one that a search has read may have been published when the search
// reached the limiter.
func (j *Judge) wasStale(c Call) bool {
	next := j.after(c.Read)
	return next < len(j.updates) && j.updates[next].published <= c.Began
}

// wasRetired reports whether the bucket of a call went out of use before the call returned, because its group lost
// its limit or got other buckets. The limiter may turn the searches of such a bucket away.
func (j *Judge) wasRetired(c Call) bool {
	next := j.after(c.Read)
	return slices.ContainsFunc(j.updates[next:], func(u update) bool {
		if u.published > c.Returned {
			return false
		}
		if limit := LimitOf(u.state, c.Group); limit == 0 || limit == Unlimited {
			return true
		}
		return next > 0 && u.state.Group(c.Group).Throttling.Dimension() != j.updates[next-1].state.Group(c.Group).Throttling.Dimension()
	})
}

// roomAt describes a bucket that had room when a call returned.
func (j *Judge) roomAt(c Call) Room {
	b := j.buckets[c.Bucket]
	published := j.updates[:sort.Search(len(j.updates), func(i int) bool { return j.updates[i].published > c.Returned })]
	acquired := countBefore(b.acquired, c.Returned+1)
	room := Room{Held: acquired - countBefore(b.released, c.Returned), Limit: c.Limit}
	for _, u := range published[min(j.after(c.Read), len(published)):] {
		room.Limit = min(room.Limit, LimitOf(u.state, c.Group))
	}

	var freeSince time.Duration
	if len(published) > 0 {
		freeSince = published[len(published)-1].published
	}
	if acquired >= room.Limit { // The bucket would still be full without this release and the later ones.
		freeSince = max(freeSince, b.released[acquired-room.Limit])
	}
	room.FreeFor = c.Returned - freeSince
	return room
}
