package check

import (
	"net/http"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

// rejectionKept: a search that found its bucket full is rejected. After step
// wlm.rejected it reaches no step of a running search, and its client gets status 429
// or no answer.
type rejectionKept struct {
	modelCheck
	refused map[request]refusal
	maps    map[incarnation]mapOfCounters
	faults  countFaults
}

// refusal is a search that found its bucket full.
type refusal struct {
	open    []Window
	changes int // mapOfCounters.changes when the search looked for its counters
}

// mapOfCounters says whether a node's map of counters may be changing. It can change
// while the throttle's listener runs. The steps of the change are less useful: if they
// are held, their events come late.
type mapOfCounters struct {
	changing bool
	changes  int // number of changes that have started
}

// throttleListener is the name of the throttle among the applier's listeners.
const throttleListener = "wlm"

func newRejectionKept(m *model) *rejectionKept {
	return &rejectionKept{modelCheck: modelCheck{model: m}, refused: map[request]refusal{}, maps: map[incarnation]mapOfCounters{}, faults: countFaults{}}
}

func (c *rejectionKept) Observe(e *history.Event) {
	switch r := requestOf(e); e.Kind {
	case string(probe.ApplierNotify), string(probe.ApplierNotified):
		m := c.maps[incarnationOf(e)]
		if m.changing = e.Listener == throttleListener && c.changesGroups(e); m.changing {
			m.changes++
		}
		c.maps[incarnationOf(e)] = m
	case history.FaultBegin, history.FaultEnd:
		c.faults.observe(e)
	case string(probe.CoordinatorRead): // an earlier nested search with this name had no response event
		delete(c.refused, r)
	case string(probe.Rejected):
		c.exercised = true
		c.refused[r] = refusal{}
	case string(probe.MapRead):
		if _, refused := c.refused[r]; refused {
			m := c.maps[incarnationOf(e)]
			c.refused[r] = refusal{c.windows(e, m.changing), m.changes}
		}
	case string(probe.Counted):
		x, refused := c.refused[r]
		switch {
		case !refused:
			return
		case e.Detail != "": // the count succeeded
			x.open = nil
		default:
			x.open = append(x.open, c.windows(e, c.maps[incarnationOf(e)].changes != x.changes)...)
		}
		c.refused[r] = x
	case string(probe.FannedOut), string(probe.Merged), string(probe.Released), history.RequestAnswered:
		c.run(e, r)
	}
}

// changesGroups reports whether the version that a node is applying may create or delete a
// group. No other version changes the map of counters.
func (c *rejectionKept) changesGroups(e *history.Event) bool {
	c.model.mu.Lock()
	defer c.model.mu.Unlock()
	w := c.model.nodes[incarnationOf(e)]
	if w == nil || w.notified.Version() >= e.Version { // the previous version is unknown
		return true
	}
	return !slices.EqualFunc(w.notified.Groups(), w.notified.advance(e.Version).Groups(), func(a, b *cluster.Group) bool { return a.ID == b.ID })
}

// windows returns the windows that apply to a count.
func (c *rejectionKept) windows(e *history.Event, changing bool) (open []Window) {
	if changing {
		open = append(open, MapChanges)
	}
	if c.faults.on(e.Node).active > 0 {
		open = append(open, CountsFail)
	}
	return open
}

// run checks a rejected search that continues.
func (c *rejectionKept) run(e *history.Event, r request) {
	x, refused := c.refused[r]
	if !refused {
		return
	}
	delete(c.refused, r) // report it once
	switch {
	case e.Kind != history.RequestAnswered:
		c.failIn(x.open, "a search ran although its bucket was full", "%v, group %s, search %s reached %s at %v", incarnationOf(e), e.Group, e.Search, e.Kind, e.At)
	case e.Status != 0 && e.Status != http.StatusTooManyRequests:
		c.fail("a search did not get a 429 although its bucket was full", "node %s, search %s got status %d at %v", e.Node, e.Search, e.Status, e.At)
	}
}

func (c *rejectionKept) Finish(*Facts) Result { return c.result("no search was throttled") }
