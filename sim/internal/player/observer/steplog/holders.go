package steplog

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/nodestate"
)

// maxNames is how many holders, nodes or groups a row names before it says "and N more".
const maxNames = 3

// holders finds out which searches held a bucket's permits when another search got none.
type holders struct {
	nodes  *nodestate.Tracker
	nameOf func(search string) string // nameOf returns how a row refers to a search.
	// waiting has the requests for a shared permit that have no response yet. Each collects the permits
	// that its bucket has had since it was sent.
	waiting map[sharedRequest][]seenPermit
}

type sharedRequest struct {
	search string
	hash   uint64
}

// seenPermit is a snapshot of a permit at the moment when another search's request met it. Without the snapshot, a
// row would say "already ended" of a holder that only ended while the owner's response was on its way.
type seenPermit struct {
	permit       *nodestate.Permit
	outlived     bool // The search had ended, but the owner still counted its permit.
	grantedLater bool // The permit was granted after the request was sent.
}

func sightingsOf(permits []*nodestate.Permit) []seenPermit {
	all := make([]seenPermit, len(permits))
	for i, one := range permits {
		all[i] = seenPermit{permit: one, outlived: one.Outlived}
	}
	return all
}

// observe adds a newly granted shared permit to the list of each request that is waiting for a permit of the same
// bucket. The tracker h.nodes must already have observed the event.
func (h *holders) observe(e *history.Event) {
	if probe.Step(e.Kind) != probe.SharedGrant {
		return
	}
	held := h.nodes.Permits(nodestate.SharedBucket(e.Bucket))
	for request, seen := range h.waiting {
		if request.hash == e.Bucket {
			h.waiting[request] = append(seen, seenPermit{permit: held[len(held)-1], grantedLater: true})
		}
	}
}

// requested records that a search has sent a request for a shared permit.
func (h *holders) requested(e *history.Event) {
	h.waiting[sharedRequest{e.Search, e.Bucket}] = sightingsOf(h.nodes.Permits(nodestate.SharedBucket(e.Bucket)))
}

// answered is called when a request for a shared permit gets its response. It returns the permits that may have
// filled the bucket when the owner handled the request. If the permits that were held for the whole time from
// request to response reach the limit, it returns only those.
func (h *holders) answered(e *history.Event) []seenPermit {
	request := sharedRequest{e.Search, e.Bucket}
	seen := h.waiting[request]
	delete(h.waiting, request)
	cameOrWent := func(one seenPermit) bool { return one.grantedLater || one.permit.Freed }
	if certain := fullBucket(slices.DeleteFunc(slices.Clone(seen), cameOrWent), e.Limit); certain != nil {
		return certain
	}
	return fullBucket(seen, e.Limit)
}

// fullBucket returns those of the permits that one owner counts, if there are at least limit of them, or else nil.
// The permits can be from several owners, because a bucket's former owner may still count some. If several owners
// have reached the limit, it chooses the one that has granted a permit most recently.
func fullBucket(all []seenPermit, limit int) []seenPermit {
	var tried []string
	for _, last := range slices.Backward(all) {
		owner := last.permit.CountedBy.Node
		if slices.Contains(tried, owner) {
			continue
		}
		tried = append(tried, owner)
		own := slices.DeleteFunc(slices.Clone(all), func(one seenPermit) bool { return one.permit.CountedBy.Node != owner })
		if len(own) >= limit {
			return own
		}
	}
	return nil
}

// names lists the searches that hold some permits, as in `search "a", search "b"`.
func (h *holders) names(held []seenPermit) string {
	names := make([]string, 0, len(held))
	for _, one := range held {
		name := h.nameOf(one.permit.Search)
		if one.outlived {
			name += " (already ended)"
		}
		names = append(names, name)
	}
	slices.Sort(names)
	return english.List(slices.Compact(names), maxNames)
}

// describe returns a clause such as `search "a", search "b" held both permits`, or "" if no holder is known.
func (h *holders) describe(held []seenPermit, limit int, noun string) string {
	who := h.names(held)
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
