package check

import "slices"

// countedBucket has the permits of one shared bucket that were granted and not yet freed. It keeps the unused
// permits apart, so that checking a request for a permit need not visit the permits of running searches, of which
// there may be thousands. The zero value can be read, and is empty.
type countedBucket struct {
	// bySearch has all permits by their search. A search's name can be reused by a later search, so a key can have
	// several permits. The oldest comes first.
	bySearch map[request][]*countedPermit
	// A permit is in unused if its search has ended or its coordinator has died, and otherwise in inUse. The key
	// of both maps is [countedPermit.number].
	inUse, unused map[int]*countedPermit
}

func newCountedBucket() countedBucket {
	return countedBucket{
		bySearch: map[request][]*countedPermit{},
		inUse:    map[int]*countedPermit{},
		unused:   map[int]*countedPermit{},
	}
}

func (b countedBucket) add(p *countedPermit) {
	b.bySearch[p.search] = append(b.bySearch[p.search], p)
	b.inUse[p.number] = p
	b.reindex(p)
}

// reindex moves a permit from inUse to unused if its search has ended or its coordinator has died. It must be called
// after p.ended or p.orphaned has been set.
func (b countedBucket) reindex(p *countedPermit) {
	if p.ended || p.orphaned {
		delete(b.inUse, p.number)
		b.unused[p.number] = p
	}
}

func (b countedBucket) remove(p *countedPermit) {
	delete(b.inUse, p.number)
	delete(b.unused, p.number)
	b.bySearch[p.search] = slices.DeleteFunc(b.bySearch[p.search], func(other *countedPermit) bool { return other == p })
	if len(b.bySearch[p.search]) == 0 {
		delete(b.bySearch, p.search)
	}
}

// permits is an iterator over all permits, in no particular order.
func (b countedBucket) permits(yield func(*countedPermit) bool) {
	for _, permits := range b.bySearch {
		for _, p := range permits {
			if !yield(p) {
				return
			}
		}
	}
}

func (b countedBucket) allGrantedBy(owner incarnation) bool {
	for p := range b.permits {
		if p.owner != owner {
			return false
		}
	}
	return true
}
