package check

import (
	"net/http"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

// rejectionKept checks that a search which the throttle has rejected stays rejected. It must not go
// on to query data nodes, and its client must get status 429 or no response at all.
//
// In some versions of OpenSearch, an error while counting the rejection swallows the 429, and the
// search runs. That is an expected failure if the count failed because of an injected fault, or
// because the map of counters was being written.
type rejectionKept struct {
	modelCheck
	throttled map[request]throttledSearch
	maps      map[incarnation]counterMap
	faults    counterFaults
}

// throttledSearch is a search that the throttle has rejected and that has not ended. In certain situations, a known
// bug of OpenSearch lets such a search run anyway. The field open lists the situations that held for this search;
// see [Window].
type throttledSearch struct {
	open []Window
	// changes is the value of [counterMap.changes] when the node looked up the statistics counters
	// of this search's group. If that value is higher later, the node may have modified its map of
	// counters while it counted this search.
	changes int
}

// counterMap tracks whether a node may be modifying the map that holds each group's statistics
// counters. That is assumed for as long as the throttle handles a cluster state that creates or
// deletes a group.
//
// The node also reports the start and the end of the modification itself. Those events are not
// used, because they are recorded too late if a test pauses the node at that point.
type counterMap struct {
	changing bool
	// changes counts the runs of the throttle's listener that may have written to the map.
	changes int
}

// throttleListener is the name under which the throttle listens for new cluster states.
const throttleListener = "wlm"

func newRejectionKept(m *model) *rejectionKept {
	return &rejectionKept{
		model:     m,
		throttled: map[request]throttledSearch{},
		maps:      map[incarnation]counterMap{},
		faults:    counterFaults{},
	}
}

func (*rejectionKept) reads() []probe.Step {
	return []probe.Step{
		probe.ApplierNotify, probe.ApplierNotified, history.FaultBegin, history.FaultEnd, probe.CoordinatorRead,
		probe.Rejected, probe.MapRead, probe.Counted,
		probe.FannedOut, probe.Merged, probe.Released, history.RequestAnswered,
	}
}

func (c *rejectionKept) Observe(e *history.Event) {
	switch r := requestOf(e); probe.Step(e.Kind) {
	case probe.ApplierNotify, probe.ApplierNotified:
		m := c.maps[incarnationOf(e)]
		m.changing = e.Listener == throttleListener && c.changesGroups(e)
		if m.changing {
			m.changes++
		}
		c.maps[incarnationOf(e)] = m
	case history.FaultBegin, history.FaultEnd:
		c.faults.observe(e)
	// A search begins, so forget any earlier search with the same name. A terms lookup has no response event, so
	// its entry can remain after it has ended.
	case probe.CoordinatorRead:
		delete(c.throttled, r)
	case probe.Rejected:
		c.exercised = true
		c.throttled[r] = throttledSearch{}
	case probe.MapRead:
		if _, known := c.throttled[r]; known {
			m := c.maps[incarnationOf(e)]
			c.throttled[r] = throttledSearch{c.openWindows(e, m.changing), m.changes}
		}
	case probe.Counted:
		search, known := c.throttled[r]
		switch {
		case !known:
			return
		// The node has counted the search, for the group in e.Detail. So clear the open windows (see [Window]): the
		// known bugs that let a throttled search run need a failed count.
		case e.Detail != "":
			search.open = nil
		default:
			search.open = append(search.open, c.openWindows(e, c.maps[incarnationOf(e)].changes != search.changes)...)
		}
		c.throttled[r] = search
	case probe.FannedOut, probe.Merged, probe.Released, history.RequestAnswered:
		c.checkOutcome(e, r)
	}
}

// changesGroups reports whether the cluster state that a node is applying may create or delete a
// group. Only such a state makes the node write to its map of per-group counters.
func (c *rejectionKept) changesGroups(e *history.Event) bool {
	c.model.mu.Lock()
	defer c.model.mu.Unlock()
	w := c.model.nodes[incarnationOf(e)]
	if w == nil || w.notified.Version() >= e.Version { // The previous state is unknown, so anything may have changed.
		return true
	}
	sameID := func(a, b *cluster.Group) bool { return a.ID == b.ID }
	return !slices.EqualFunc(w.notified.Groups(), w.notified.advance(e.Version).Groups(), sameID)
}

// openWindows lists the reasons why the event's node may now fail to count a throttled search in its
// statistics. One is an injected fault. The other is a concurrent write to the node's map of
// counters, and the caller passes changing as true if there may be one.
func (c *rejectionKept) openWindows(e *history.Event, changing bool) (open []Window) {
	if changing {
		open = append(open, MapChanges)
	}
	if c.faults.on(e.Node).active > 0 {
		open = append(open, CountsFail)
	}
	return open
}

// checkOutcome handles an event that shows that a search runs or has ended. If the throttle has
// rejected the search, the only correct event is a response with status 429, or no response.
func (c *rejectionKept) checkOutcome(e *history.Event, r request) {
	search, known := c.throttled[r]
	if !known {
		return
	}
	delete(c.throttled, r) // The search's later events must not report it again.
	switch {
	case e.Kind != history.RequestAnswered:
		c.failIn(search.open, "a search ran although its bucket was full",
			"%v was over the limit, but went on to %s at %v", searchOf(e), e.Kind, e.At)
	case e.Status != 0 && e.Status != http.StatusTooManyRequests:
		c.fail("a search did not get a 429 although its bucket was full",
			"search %q on node %s got status %d at %v", e.Search, e.Node, e.Status, e.At)
	}
}

func (c *rejectionKept) Finish(*Facts) Result { return c.result("no search was throttled") }
