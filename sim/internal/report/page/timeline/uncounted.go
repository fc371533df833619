package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/narration"
	"github.com/wlmsim/wlmsim/sim/internal/report/nodestate"
	"github.com/wlmsim/wlmsim/wlm"
)

// sharedHold is a search's hold on a shared permit, as its coordinator sees it. Package nodestate has only the
// owner's view. The two differ if the owner goes down or reclaims the permit while the search runs. The permit is
// then uncounted: the search still runs under it, but the owner can grant its slot to another search.
type sharedHold struct {
	search, group string
	bucket        uint64
	coordinator   processID
	// grants has the permits that an owner counts for the search. There is normally one. A second one is a
	// delayed grant for an earlier repetition with the same name, and the events do not tell the two apart.
	grants []*nodestate.Permit
	owner  processID

	// These are the indexes of events, or 0 if there is no such event.
	acquired int // The coordinator learns of the grant.
	dropped  int // The owner stops counting the permit.
	merged   int // The search has its results.
	ended    int // The search releases the permit, or its coordinator goes down.
}

// uncountedFrom returns the index of the event from which the search runs with an uncounted permit. That is the
// later of two events, because an owner can crash while its grant is still on the way to the coordinator.
func (h *sharedHold) uncountedFrom() int { return max(h.acquired, h.dropped) }

// outlivesGrant reports whether the search was still running after its owner had stopped counting the permit.
func (h *sharedHold) outlivesGrant(events *history.List) bool {
	switch {
	case h.acquired == 0 || h.dropped == 0:
		return false
	case events.Event(h.dropped).Kind != string(probe.SharedReturn): // The owner has gone down.
		return true
	// Return true only if the owner dropped the permit before the search had its results. After that, an owner
	// that reclaims the permit cannot be told from one that handles the search's own release.
	case h.merged > 0:
		return h.merged > h.dropped
	}
	// The search has no results, so it has failed or was cancelled. Such a search sends its release before it
	// reports the event Released, so the owner may only have handled an ordinary release. Return true only if the
	// search went on for a millisecond or more after the owner had freed the permit. If the owner is also the
	// coordinator, an ordinary release always frees the permit before that event, so return false.
	return h.owner != h.coordinator && lasts(events, h.dropped, cmp.Or(h.ended, events.Len()))
}

// findSharedHolds returns the hold of each search that has requested a shared permit.
func findSharedHolds(events *history.List, narrator *narration.Narrator) []*sharedHold {
	type searchOnNode struct{ search, node string }
	var all []*sharedHold
	open := map[searchOnNode]*sharedHold{}
	for i := range events.Len() {
		if narrator.Posthumous(i) {
			continue
		}
		e, permit := events.Event(i), narrator.Permit(i)
		step, process, key := probe.Step(e.Kind), processID{e.Node, e.Incarnation}, searchOnNode{e.Search, e.Node}
		if permit != nil {
			key.node = permit.Coordinator
		}

		switch h := open[key]; {
		case step == probe.SharedAsk:
			open[key] = &sharedHold{search: e.Search, group: e.Group, bucket: e.Bucket, coordinator: process}
			all = append(all, open[key])
		case step == history.NodeCrashed || step == history.NodeStopped:
			for key, h := range open {
				if h.coordinator == process {
					h.ended = i
					delete(open, key)
				} else if h.owner == process && len(h.grants) > 0 {
					h.grants, h.dropped = nil, i
				}
			}
		case h == nil:
		case step == probe.SharedGrant && h.acquired == 0:
			h.grants, h.owner, h.dropped = append(h.grants, permit), process, 0
		case step == probe.SharedReturn && slices.Contains(h.grants, permit):
			h.grants = slices.DeleteFunc(h.grants, func(other *nodestate.Permit) bool { return other == permit })
			if len(h.grants) == 0 {
				h.dropped = i
			}
		case step == probe.SharedAnswered && e.Detail == wlm.SharedGranted:
			h.acquired = i
		case step == probe.SharedAnswered:
			delete(open, key)
		case step == probe.Merged:
			h.merged = i
		case step == probe.Released:
			h.ended = i
			delete(open, key)
		}
	}
	return all
}

// uncountedPermits says which searches run with an uncounted permit; see [sharedHold].
type uncountedPermits struct {
	// These maps have the holds by the index of an event. In dropped, it is the event in which the owner stops
	// counting the permit. In beginning and ending, it is the event from which, or until which, the search runs
	// with the uncounted permit.
	dropped, beginning, ending map[int][]*sharedHold

	// These are the values after the last call of advance.
	byGroup  map[string][]*sharedHold
	byBucket map[uint64]int
	changed  map[string]nodestate.Moment // by group
}

func findUncountedPermits(events *history.List, narrator *narration.Narrator) *uncountedPermits {
	u := &uncountedPermits{
		dropped: map[int][]*sharedHold{}, beginning: map[int][]*sharedHold{}, ending: map[int][]*sharedHold{},
		byGroup: map[string][]*sharedHold{}, byBucket: map[uint64]int{}, changed: map[string]nodestate.Moment{},
	}
	for _, h := range findSharedHolds(events, narrator) {
		if !h.outlivesGrant(events) {
			continue
		}
		from := h.uncountedFrom()
		u.dropped[h.dropped] = append(u.dropped[h.dropped], h)
		u.beginning[from] = append(u.beginning[from], h)
		if h.ended > 0 {
			u.ending[h.ended] = append(u.ending[h.ended], h)
		}
	}
	return u
}

// advance applies event i, which a tracker has observed at the given moment. It must be called for each event in order.
func (u *uncountedPermits) advance(i int, now nodestate.Moment) {
	for _, h := range u.beginning[i] {
		u.byGroup[h.group] = append(u.byGroup[h.group], h)
		u.byBucket[h.bucket]++
		u.changed[h.group] = now
	}
	for _, h := range u.ending[i] {
		place := slices.Index(u.byGroup[h.group], h)
		u.byGroup[h.group] = slices.Delete(u.byGroup[h.group], place, place+1)
		u.byBucket[h.bucket]--
		u.changed[h.group] = now
	}
}

// changedBy returns the holds whose permits become uncounted in event i, or are released in it while they are uncounted.
func (u *uncountedPermits) changedBy(i int) []*sharedHold {
	return slices.Concat(u.beginning[i], u.ending[i])
}

// describeDropped names the permits of running searches that an owner stops counting in event i. It returns ""
// if there are none.
func (u *uncountedPermits) describeDropped(i int) string {
	var names []string
	for _, h := range u.dropped[i] {
		names = append(names, strconv.Quote(h.search))
	}
	switch len(names) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("the shared permit of search %s, which is still running", names[0])
	}
	return fmt.Sprintf("the shared permits of searches %s, which are still running", english.List(names, maxListed))
}
