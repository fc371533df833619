package steplog

import (
	"fmt"
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/history"
)

// maxNames is how many holders, nodes or groups a row names before it says "and N more".
const maxNames = 3

// permits knows who holds the permits of each bucket, the oldest first.
type permits struct {
	local  map[localBucket][]*permit
	shared map[uint64][]*permit // by the bucket's hash, from all nodes that own or have owned it
	// waiting has the requests for a shared permit that have no response yet. Each collects the permits
	// that its bucket has had since it was sent.
	waiting map[sharedRequest][]*permit
}

type localBucket struct {
	node string
	hash uint64
}

type sharedRequest struct {
	search string
	hash   uint64
}

type permit struct {
	coordinator, search string
	holder              string // name in a row
	owner               string // node that has granted a shared permit
	// outlived is set if the search has ended, but the owner still counts its permit.
	outlived bool
	freed    bool
	copyOf   *permit // set in the copies that [permits.requested] makes
}

func newPermits() permits {
	return permits{
		local:   map[localBucket][]*permit{},
		shared:  map[uint64][]*permit{},
		waiting: map[sharedRequest][]*permit{},
	}
}

func (p *permits) acquired(e *history.Event, holder string) {
	bucket := localBucket{e.Node, e.Bucket}
	p.local[bucket] = append(p.local[bucket], &permit{coordinator: e.Node, search: e.Search, holder: holder})
}

func (p *permits) granted(e *history.Event, holder string) {
	one := &permit{coordinator: e.Detail, search: e.Search, holder: holder, owner: e.Node}
	p.shared[e.Bucket] = append(p.shared[e.Bucket], one)
	for request, seen := range p.waiting {
		if request.hash == e.Bucket {
			p.waiting[request] = append(seen, new(*one))
		}
	}
}

// released frees a search's local permit. A shared one stays until its owner has received the release.
func (p *permits) released(e *history.Event) {
	isOwn := func(one *permit) bool { return one.coordinator == e.Node && one.search == e.Search }
	removeFirst(p.local, localBucket{e.Node, e.Bucket}, isOwn)
	for _, one := range p.shared[e.Bucket] {
		one.outlived = one.outlived || isOwn(one)
	}
}

func (p *permits) returned(e *history.Event) {
	removeFirst(p.shared, e.Bucket, func(one *permit) bool {
		return one.owner == e.Node && one.coordinator == e.Detail && one.search == e.Search
	})
}

func removeFirst[K comparable](buckets map[K][]*permit, key K, matches func(*permit) bool) {
	if i := slices.IndexFunc(buckets[key], matches); i >= 0 {
		buckets[key][i].freed = true
		buckets[key] = slices.Delete(buckets[key], i, i+1)
	}
}

// nodeEnded forgets the permits that a node has counted. Other owners still count those of its searches.
func (p *permits) nodeEnded(node string) {
	maps.DeleteFunc(p.local, func(b localBucket, _ []*permit) bool { return b.node == node })
	for hash, all := range p.shared {
		for _, one := range all {
			one.outlived = one.outlived || one.coordinator == node
		}
		p.shared[hash] = slices.DeleteFunc(all, func(one *permit) bool { return one.owner == node })
	}
}

// requested records that a search has sent a request for a shared permit. It copies the bucket's
// permits, so that a holder is not called ended if it only ends while the response travels.
func (p *permits) requested(e *history.Event) {
	held := p.shared[e.Bucket]
	copies, seen := make([]permit, len(held)), make([]*permit, len(held))
	for i, one := range held {
		copies[i] = *one
		copies[i].copyOf = one
		seen[i] = &copies[i]
	}
	p.waiting[sharedRequest{e.Search, e.Bucket}] = seen
}

// answered ends a request for a shared permit, and returns the permits that may have filled its bucket.
// If enough of them were held from the request to the response, it returns only those.
func (p *permits) answered(e *history.Event) []*permit {
	request := sharedRequest{e.Search, e.Bucket}
	seen := p.waiting[request]
	delete(p.waiting, request)
	cameOrWent := func(one *permit) bool { return one.copyOf == nil || one.copyOf.freed }
	if certain := fullBucket(slices.DeleteFunc(slices.Clone(seen), cameOrWent), e.Limit); certain != nil {
		return certain
	}
	return fullBucket(seen, e.Limit)
}

// fullBucket returns the permits of an owner that has reached the limit, or nil. A former owner can still
// count permits, so of several it chooses the one that has granted last.
func fullBucket(all []*permit, limit int) []*permit {
	var tried []string
	for _, last := range slices.Backward(all) {
		if slices.Contains(tried, last.owner) {
			continue
		}
		tried = append(tried, last.owner)
		own := slices.DeleteFunc(slices.Clone(all), func(one *permit) bool { return one.owner != last.owner })
		if len(own) >= limit {
			return own
		}
	}
	return nil
}

// describeHolders returns a clause such as "a, b held both permits", or "" if no holder is known.
func describeHolders(held []*permit, limit int, noun string) string {
	names := make([]string, 0, len(held))
	for _, one := range held {
		if one.outlived {
			names = append(names, one.holder+" (ended)")
		} else {
			names = append(names, one.holder)
		}
	}
	slices.Sort(names)
	who := safetext.List(slices.Compact(names), maxNames)
	switch {
	case len(held) == 0:
		return ""
	case len(held) != limit:
		return fmt.Sprintf("%s held %ss (limit %d)", who, noun, limit)
	case limit == 1:
		return fmt.Sprintf("%s held the %s", who, noun)
	case limit == 2:
		return fmt.Sprintf("%s held both %ss", who, noun)
	}
	return fmt.Sprintf("%s held all %d %ss", who, limit, noun)
}
