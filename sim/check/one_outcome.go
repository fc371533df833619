package check

import (
	"maps"
	"net/http"
	"slices"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

// oneOutcome checks that a coordinator counts exactly one outcome for each search that it starts,
// and that the search's client sees the same outcome.
//
// A search counts as started once it has read the cluster state. Coordinators report only totals,
// so the check compares the number of completed, throttled and failed searches with the numbers
// that clients saw. A search whose client got no response may have had any outcome.
type oneOutcome struct {
	findings
	open         map[request]pendingSearch
	incarnations map[incarnation]*searchTally
	// neverStarted counts, for each node, the searches that ended before its coordinator had
	// started them.
	neverStarted map[string]uint64
}

// pendingSearch is a search whose client is waiting for the response.
type pendingSearch struct {
	// started is the process whose coordinator started the search. It is zero until one has.
	started      incarnation
	reachedLimit bool
}

// clientOutcome is how a search ended from its client's point of view.
type clientOutcome uint8

const (
	noResponse clientOutcome = iota
	completed
	throttled
	failed // This includes searches that were cancelled.
	numOutcomes
)

var outcomeNames = [numOutcomes]string{"unseen", "completed", "throttled", "failed or cancelled"}

// searchTally counts the searches that one process of a node has started, and how they ended for
// their clients.
type searchTally struct {
	started uint64
	seen    [numOutcomes]uint64
}

func newOneOutcome() *oneOutcome {
	return &oneOutcome{
		open:         map[request]pendingSearch{},
		incarnations: map[incarnation]*searchTally{},
		neverStarted: map[string]uint64{},
	}
}

func (*oneOutcome) reads() []probe.Step {
	return []probe.Step{
		history.RequestSent,
		probe.CoordinatorRead,
		probe.Rejected,
		probe.Released,
		history.RequestAnswered,
	}
}

func (c *oneOutcome) Observe(e *history.Event) {
	switch r := requestOf(e); probe.Step(e.Kind) {
	case history.RequestSent:
		c.exercised = true
		if _, known := c.open[r]; known {
			c.inconclusive("search %q was sent to node %s again before its response arrived", r.search, r.node)
		}
		c.open[r] = pendingSearch{}
	case probe.CoordinatorRead:
		c.begin(e, r)
	// reachedLimit is set when the throttle rejects a search. It is cleared at the event Released,
	// which shows that the search ran despite the rejection. A 429 that it gets after that does not
	// come from the throttle.
	case probe.Rejected, probe.Released:
		if s, known := c.open[r]; known {
			s.reachedLimit = e.Kind == string(probe.Rejected)
			c.open[r] = s
		}
	case history.RequestAnswered:
		c.answer(e, r)
		delete(c.open, r)
	}
}

func (c *oneOutcome) begin(e *history.Event, r request) {
	coordinator := incarnationOf(e)
	entry(c.incarnations, coordinator).started++
	c.exercised = true
	switch s, known := c.open[r]; {
	case !known:
		// No client sent this search, so nobody sees its outcome. Usually another search has
		// started it, as a terms lookup.
		entry(c.incarnations, coordinator).seen[noResponse]++
	case s.started != incarnation{}:
		entry(c.incarnations, coordinator).seen[noResponse]++
		c.fail("a search was started twice", "search %q on node %s, at %v", e.Search, e.Node, e.At)
	default:
		s.started = coordinator
		c.open[r] = s
	}
}

func (c *oneOutcome) answer(e *history.Event, r request) {
	s, known := c.open[r]
	if !known {
		c.fail("a client received a response to a search that was not in progress",
			"search %q on node %s got status %d at %v", e.Search, e.Node, e.Status, e.At)
		return
	}
	k := outcomeOfStatus(e.Status, s.reachedLimit)
	if s.started != (incarnation{}) {
		entry(c.incarnations, s.started).seen[k]++
		return
	}
	c.neverStarted[e.Node]++
	if k == completed {
		c.fail("a client received a response to a search that no coordinator started",
			"search %q on node %s got status %d at %v", e.Search, e.Node, e.Status, e.At)
	}
}

// outcomeOfStatus returns the outcome that an HTTP status stands for. A 429 means throttled only if
// the throttle rejected the search, which reachedLimit says. A search also gets a 429 if full
// thread pools reject all its shards, and that counts as failed.
func outcomeOfStatus(status int, reachedLimit bool) clientOutcome {
	switch {
	case status == 0:
		return noResponse
	case status == http.StatusOK:
		return completed
	case status == http.StatusTooManyRequests && reachedLimit:
		return throttled
	}
	return failed
}

func (c *oneOutcome) Finish(f *Facts) Result {
	for _, r := range slices.SortedFunc(maps.Keys(c.open), compareRequests) {
		c.fail("a client received no response to its search", "search %q on node %s", r.search, r.node)
	}
	c.checkIncarnations(f, "outcomes", c.checkFinal)
	return c.result("no search was sent")
}

// checkFinal compares the outcomes that one coordinator process has counted with those that its clients
// saw.
func (c *oneOutcome) checkFinal(name incarnation, final *Incarnation) {
	if final.Running > 0 {
		c.inconclusive("searches are still running on %v: %d", name, final.Running)
		return
	}

	t := entry(c.incarnations, name)
	var outcomes [numOutcomes]uint64
	for _, o := range final.Outcomes {
		outcomes[completed] += o.Completed
		outcomes[throttled] += o.Throttled
		outcomes[failed] += o.Failed + o.Cancelled
	}

	// Require one outcome for each search that the coordinator started, and allow one more for each search that was
	// sent to it but never started. While a coordinator shuts down, it counts new searches as failed without
	// starting them.
	total := outcomes[completed] + outcomes[throttled] + outcomes[failed]
	notStarted := c.neverStarted[final.Node]
	if total < t.started || total > t.started+notStarted {
		c.fail("a coordinator does not have exactly one outcome for each search",
			"on %v, %d searches ended, but %d started, and %d more were sent but never started", name, total, t.started, notStarted)
		return
	}

	for k := completed; k < numOutcomes; k++ {
		most := t.seen[k] + t.seen[noResponse]
		if k == failed {
			most += notStarted
		}
		if outcomes[k] < t.seen[k] || outcomes[k] > most {
			c.fail("a coordinator's outcomes differ from those that its clients saw",
				"%v counts %d searches as %s, but its clients saw %d such responses, and %d searches got no response",
				name, outcomes[k], outcomeNames[k], t.seen[k], t.seen[noResponse])
		}
	}
}
