package holders

import (
	"container/list"
	"slices"
	"time"
)

// bucketID identifies a bucket. node is the node that counts its permits: the coordinator, or the owner if
// the bucket is shared. hash is the number by which that node's probe events name the bucket.
type bucketID struct {
	node   string
	hash   uint64
	shared bool
}

// searchID identifies a search by its coordinator and its name.
type searchID struct{ coordinator, name string }

// permit is a permit that is in use.
type permit struct {
	search  searchID
	since   time.Time
	retry   bool
	shared  bool
	share   *share
	element *list.Element // the permit's entry in share.permits
	// namesake is an earlier permit in this bucket whose search had the same ID, or nil. Such a permit
	// exists if it was never released.
	namesake *permit
	number   int    // position in the order in which the share acquired its permits, from 0
	reason   reason // what the last [inspection] gave as the reason why the permit is still held
	stall    stall
	// inspected is the time of the last inspection. working is the time of the last inspection that found
	// the search running normally, or waiting for a remote cluster.
	inspected, working time.Time
	failedOverFrom     string // copied from [Attempt.FailedOverFrom]
}

// share is the part of a bucket's permits that one holder has. A holder is the load or step that sent a
// search. If load "web" holds four permits of a bucket and load "etl" holds two, the bucket has two shares.
//
// A share keeps running totals, so that recording a 429 does not visit each permit. The cost of a 429 then
// depends on the number of holders, and not on the limit.
type share struct {
	holder  string
	permits list.List // of *permit, oldest first
	retries int       // how many of the permits belong to retried searches
	// failovers counts the permits of retries that were sent because another coordinator did not respond.
	// The key is that coordinator.
	failovers counts

	acquired int // how many permits the share has ever had, which is also the next permit's number
	marks    []tallyMark
}

// tallyMark records which permits of a share were held at the latest 429 that a tally has counted.
// [permit.reportAge] uses it to find the tallies that a permit belongs to.
//
// Permits are numbered in the order of their acquisition, so one number is enough. If below is 7, a permit
// numbered 0 to 6 that is still held was also held at that 429.
type tallyMark struct {
	tally *holderTally
	below int
}

// countFor is called at a 429. It adds the permits that are now in this [share] to h, the sums for the share's
// holder. It also records which permits those were, in a [tallyMark].
func (s *share) countFor(h *holderTally, now time.Time) {
	h.permits += s.permits.Len()
	h.retries += s.retries
	h.failovers.add(s.failovers)
	h.longest = max(h.longest, now.Sub(s.oldest().since))
	for i := range s.marks {
		if s.marks[i].tally == h {
			s.marks[i].below = s.acquired
			return
		}
	}
	s.marks = append(s.marks, tallyMark{h, s.acquired})
}

// reportAge reports the permit's age, which is how long it has been held, to each tally that counted the
// permit at a 429. stillHeld is false if the permit is being released.
//
// The age is reported after the 429, because the age at the 429 says little. In a burst, every permit is
// only a millisecond old at that moment, however long its search goes on to take.
func (p *permit) reportAge(now time.Time, stillHeld bool) {
	age := now.Sub(p.since)
	for _, seen := range p.share.marks {
		if p.number >= seen.below {
			continue
		}
		seen.tally.longest = max(seen.tally.longest, age)
		if w := seen.tally.waits[p.reason]; w != nil {
			w.longest = max(w.longest, age)
			w.cutShort = w.cutShort || stillHeld && p.reason.isBlocked()
		}
		switch w := seen.tally.waits[p.stall.reason]; {
		case w == nil:
		case p.stall.isMinor(age, now, stillHeld):
			w.minor++
		default:
			w.major++
		}
	}
}

func (s *share) oldest() *permit { return s.permits.Front().Value.(*permit) }

// bucket holds the permits in use in one bucket, by holder and by search.
type bucket struct {
	shares   []*share
	bySearch map[searchID]*permit
}

// buckets holds every bucket that has a permit in use.
type buckets map[bucketID]*bucket

// acquire adds a permit to a bucket, on behalf of a holder.
func (all buckets) acquire(id bucketID, holder string, p *permit) {
	b := all[id]
	if b == nil {
		b = &bucket{bySearch: map[searchID]*permit{}}
		all[id] = b
	}
	i := slices.IndexFunc(b.shares, func(s *share) bool { return s.holder == holder })
	if i < 0 {
		i = len(b.shares)
		b.shares = append(b.shares, &share{holder: holder})
	}
	p.share = b.shares[i]
	p.number = p.share.acquired
	p.share.acquired++
	p.element = p.share.permits.PushBack(p)
	if p.retry {
		p.share.retries++
	}
	if p.failedOverFrom != "" {
		if p.share.failovers == nil {
			p.share.failovers = counts{}
		}
		p.share.failovers[p.failedOverFrom]++
	}
	p.namesake = b.bySearch[p.search]
	b.bySearch[p.search] = p
}

// release removes a search's permit from a bucket. It does nothing if the search has none there.
func (all buckets) release(id bucketID, search searchID, now time.Time) {
	b := all[id]
	if b == nil || b.bySearch[search] == nil {
		return
	}
	p := b.bySearch[search]
	if p.namesake != nil {
		b.bySearch[search] = p.namesake
	} else {
		delete(b.bySearch, search)
	}
	p.reportAge(now, false)
	s := p.share
	s.permits.Remove(p.element)
	if p.retry {
		s.retries--
	}
	if p.failedOverFrom != "" {
		s.failovers[p.failedOverFrom]--
	}
	if s.permits.Len() > 0 {
		// Forget each tallyMark whose permits have all been released.
		s.marks = slices.DeleteFunc(s.marks, func(seen tallyMark) bool { return seen.below <= s.oldest().number })
		return
	}
	b.shares = slices.DeleteFunc(b.shares, func(other *share) bool { return other == s })
	if len(b.shares) == 0 {
		delete(all, id)
	}
}

// settleAges calls [permit.reportAge] for every permit that was held at a 429 and is still in use. It then forgets
// each [tallyMark], so that the time for which those permits are held from now on does not count for the earlier
// 429s. [Tracker.FaultBegins] explains why.
func (all buckets) settleAges(now time.Time) {
	for _, b := range all {
		for _, s := range b.shares {
			for e := s.permits.Front(); e != nil && s.marks != nil; e = e.Next() {
				e.Value.(*permit).reportAge(now, true)
			}
			s.marks = nil
		}
	}
}

// sharesOf returns the [share] that each holder has of a bucket's permits, or nil if none of them is in use.
func (all buckets) sharesOf(id bucketID) []*share {
	if b := all[id]; b != nil {
		return b.shares
	}
	return nil
}

// held returns how many of a bucket's permits are in use.
func (all buckets) held(id bucketID) (permits int) {
	for _, s := range all.sharesOf(id) {
		permits += s.permits.Len()
	}
	return permits
}
