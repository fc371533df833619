package nodestate

import (
	"container/list"
	"iter"
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/wlm"
)

// Permit is a permit that a node counts, or has counted. Callers must not change it.
type Permit struct {
	Search, Coordinator string
	CountedBy           *Process // the coordinator, or the owner that has granted a shared permit
	// Outlived means that the search has ended, but that the owner of its shared permit has not learned of that
	// yet.
	Outlived bool
	// Late means that the search had stopped waiting for this shared permit before it learned of the grant.
	Late  bool
	Freed bool // The permit was released, or its owner has reclaimed it.
}

// isUnused reports whether no running search uses this shared permit, although its owner still counts it.
func (p *Permit) isUnused() bool { return p.Outlived || p.Late }

// BucketID identifies a bucket.
type BucketID struct {
	Process *Process // nil for a shared bucket, which has the permits of all nodes that own it or have owned it
	Hash    uint64
}

// Bucket returns the ID of one of the process's own buckets.
func (p *Process) Bucket(hash uint64) BucketID { return BucketID{p, hash} }

// SharedBucket returns the ID of a shared bucket.
func SharedBucket(hash uint64) BucketID { return BucketID{Hash: hash} }

// Bucket is a bucket in which at least one permit is held. Callers must not change it.
type Bucket struct {
	BucketID
	Group   string
	Permits []*Permit // the oldest first
	Changed Moment

	siblings *groupBuckets
	place    *list.Element // in siblings.all
}

// groupBuckets has a group's local buckets on one process, or the group's shared buckets. With a per-user limit
// there can be thousands, and each exists only while it has permits, so they are in a linked list.
type groupBuckets struct {
	all     list.List // of *Bucket, the oldest first
	changed Moment
}

type groupOnProcess struct {
	process *Process // nil for the shared buckets
	group   string
}

type requester struct{ coordinator, search string }

// permits knows who holds the permits of each bucket.
type permits struct {
	buckets map[BucketID]*Bucket
	groups  map[groupOnProcess]*groupBuckets
	waiting map[requester]bool // These searches wait for the response to a request for a shared permit.

	now     Moment
	changed []BucketID // the buckets that have gained or lost permits in the current event
}

func newPermits() permits {
	return permits{buckets: map[BucketID]*Bucket{}, groups: map[groupOnProcess]*groupBuckets{}, waiting: map[requester]bool{}}
}

// Bucket returns a bucket, or nil if it has no permits.
func (t *Tracker) Bucket(id BucketID) *Bucket { return t.permits.buckets[id] }

// Permits returns the permits of a bucket, the oldest first. They are valid until the next event.
func (t *Tracker) Permits(id BucketID) []*Permit {
	if b := t.Bucket(id); b != nil {
		return b.Permits
	}
	return nil
}

// Buckets returns the buckets in which the searches of a group can get permits on a process: first its own
// buckets, and then the shared ones. It also returns their number, and when any of their permits last changed.
func (t *Tracker) Buckets(p *Process, group string) (all iter.Seq[*Bucket], count int, changed Moment) {
	var lists []*list.List
	for _, key := range []groupOnProcess{{p, group}, {nil, group}} {
		if g := t.permits.groups[key]; g != nil {
			lists = append(lists, &g.all)
			count += g.all.Len()
			changed = max(changed, g.changed)
		}
	}
	all = func(yield func(*Bucket) bool) {
		for _, l := range lists {
			for element := l.Front(); element != nil; element = element.Next() {
				if !yield(element.Value.(*Bucket)) {
					return
				}
			}
		}
	}
	return all, count, changed
}

// begin prepares for the next event.
func (p *permits) begin(now Moment) { p.now, p.changed = now, p.changed[:0] }

func (p *permits) add(id BucketID, group string, one *Permit) *Permit {
	b := p.buckets[id]
	if b == nil {
		key := groupOnProcess{id.Process, group}
		if p.groups[key] == nil {
			p.groups[key] = &groupBuckets{}
		}
		b = &Bucket{BucketID: id, Group: group, siblings: p.groups[key]}
		b.place = b.siblings.all.PushBack(b)
		p.buckets[id] = b
	}
	b.Permits = append(b.Permits, one)
	p.countChanged(b)
	return one
}

// countChanged records that a bucket has gained or lost permits, and forgets it if it is empty.
func (p *permits) countChanged(b *Bucket) {
	b.Changed, b.siblings.changed = p.now, p.now
	p.changed = append(p.changed, b.BucketID)
	if len(b.Permits) == 0 {
		b.siblings.all.Remove(b.place)
		delete(p.buckets, b.BucketID)
	}
}

func (p *permits) free(b *Bucket, index int) *Permit {
	one := b.Permits[index]
	one.Freed = true
	b.Permits = slices.Delete(b.Permits, index, index+1)
	p.countChanged(b)
	return one
}

// granted adds a shared permit.
func (p *permits) granted(owner *Process, e *history.Event) *Permit {
	late := !p.waiting[requester{e.Detail, e.Search}]
	return p.add(SharedBucket(e.Bucket), e.Group, &Permit{Search: e.Search, Coordinator: e.Detail, CountedBy: owner, Late: late})
}

// answered ends a search's wait for a shared permit. If the search got no response, the owner may have granted a
// permit nevertheless, which is then marked as late.
func (p *permits) answered(e *history.Event) {
	delete(p.waiting, requester{e.Node, e.Search})
	b := p.buckets[SharedBucket(e.Bucket)]
	if b == nil || e.Detail != wlm.SharedSilent {
		return
	}
	for _, one := range b.Permits {
		if one.Search == e.Search && one.Coordinator == e.Node && !one.Outlived {
			one.Late, b.Changed = true, p.now
		}
	}
}

// released frees a search's local permit. A shared permit is only marked as outlived, because its owner counts it
// until the release arrives.
func (p *permits) released(coordinator *Process, e *history.Event) (released *Permit) {
	isOwn := func(one *Permit) bool { return one.Search == e.Search && one.Coordinator == e.Node }
	if b := p.buckets[coordinator.Bucket(e.Bucket)]; b != nil {
		if i := slices.IndexFunc(b.Permits, isOwn); i >= 0 {
			return p.free(b, i)
		}
	}
	if b := p.buckets[SharedBucket(e.Bucket)]; b != nil {
		for _, one := range b.Permits {
			if isOwn(one) && !one.Outlived {
				one.Outlived, b.Changed, released = true, p.now, one
			}
		}
	}
	return released
}

// returned frees a shared permit on its owner. The event names only the search, and all repetitions of a step have
// the same name. So it can also match the permit of an earlier repetition whose release was lost, or whose grant
// came too late. Of several matches, returned frees the newest permit that no running search uses, or else the
// newest.
func (p *permits) returned(owner *Process, e *history.Event) *Permit {
	b := p.buckets[SharedBucket(e.Bucket)]
	if b == nil {
		return nil
	}
	best := -1
	for i, one := range b.Permits {
		matches := one.Search == e.Search && one.Coordinator == e.Detail && one.CountedBy == owner
		if matches && (best < 0 || one.isUnused() || !b.Permits[best].isUnused()) {
			best = i
		}
	}
	if best < 0 {
		return nil
	}
	return p.free(b, best)
}

// processEnded forgets the permits that a process has counted. Other owners still count the shared permits of its
// searches, which are marked as outlived.
func (p *permits) processEnded(ended *Process) {
	maps.DeleteFunc(p.waiting, func(r requester, _ bool) bool { return r.coordinator == ended.Node })
	for _, b := range p.buckets {
		before := len(b.Permits)
		b.Permits = slices.DeleteFunc(b.Permits, func(one *Permit) bool { return one.CountedBy == ended })
		for _, one := range b.Permits {
			one.Outlived = one.Outlived || b.Process == nil && one.Coordinator == ended.Node
		}
		if len(b.Permits) < before {
			p.countChanged(b)
		}
	}
}
