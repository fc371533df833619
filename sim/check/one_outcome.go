package check

import (
	"cmp"
	"net/http"
	"slices"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

// oneOutcome: each search has exactly one outcome on its coordinator, and its client
// saw the same.
//
// A coordinator started the searches that reached step coordinator.state_read. It must
// have as many outcomes as searches, and as many of each kind as its clients saw,
// except for searches whose clients saw no answer.
type oneOutcome struct {
	findings
	open         map[request]sent
	incarnations map[incarnation]*tally
	unbegun      map[string]uint64 // by node: searches that no coordinator started
}

// sent is a search in progress.
type sent struct {
	begun    incarnation // the zero value if no coordinator started it
	rejected bool
}

// kind is how a search ended for its client.
type kind uint8

const (
	unseen kind = iota
	completed
	throttled
	failed // or cancelled, which looks the same to a client that gave up
	kinds
)

var kindNames = [kinds]string{"unseen", "completed", "throttled", "failed or cancelled"}

// tally counts the searches of one incarnation.
type tally struct {
	begun uint64
	seen  [kinds]uint64
}

func newOneOutcome() *oneOutcome {
	return &oneOutcome{open: map[request]sent{}, incarnations: map[incarnation]*tally{}, unbegun: map[string]uint64{}}
}

func (c *oneOutcome) Observe(e *history.Event) {
	switch r := requestOf(e); e.Kind {
	case history.RequestSent:
		c.exercised = true
		if _, known := c.open[r]; known {
			c.inconclusive("search %s was sent to node %s again before its response arrived", r.search, r.node)
		}
		c.open[r] = sent{}
	case string(probe.CoordinatorRead):
		c.begin(e, r)
	case string(probe.Rejected), string(probe.Released): // if it runs nevertheless, a 429 has another cause
		if s, known := c.open[r]; known {
			s.rejected = e.Kind == string(probe.Rejected)
			c.open[r] = s
		}
	case history.RequestAnswered:
		c.answer(e, r)
		delete(c.open, r)
	}
}

func (c *oneOutcome) begin(e *history.Event, r request) {
	l := incarnationOf(e)
	c.of(l).begun++
	c.exercised = true
	switch s, known := c.open[r]; {
	case !known:
		c.of(l).seen[unseen]++ // no client of the run sent it
	case s.begun != incarnation{}:
		c.of(l).seen[unseen]++
		c.fail("a search was started twice", "node %s, search %s, at %v", e.Node, e.Search, e.At)
	default:
		s.begun = l
		c.open[r] = s
	}
}

func (c *oneOutcome) answer(e *history.Event, r request) {
	s, known := c.open[r]
	if !known {
		c.fail("a client received a response to a search that was not in progress", "node %s, search %s, status %d, at %v", e.Node, e.Search, e.Status, e.At)
		return
	}
	k := kindOf(e.Status, s.rejected)
	if s.begun != (incarnation{}) {
		c.of(s.begun).seen[k]++
		return
	}
	c.unbegun[e.Node]++
	if k == completed {
		c.fail("a client received a response to a search that no coordinator started", "node %s, search %s, status %d, at %v", e.Node, e.Search, e.Status, e.At)
	}
}

// kindOf returns the outcome for a status. If all data nodes reject the shards of a
// search, its status is also 429, but it failed.
func kindOf(status int, rejected bool) kind {
	switch {
	case status == 0:
		return unseen
	case status == http.StatusOK:
		return completed
	case status == http.StatusTooManyRequests && rejected:
		return throttled
	}
	return failed
}

func (c *oneOutcome) of(l incarnation) *tally {
	t := c.incarnations[l]
	if t == nil {
		t = &tally{}
		c.incarnations[l] = t
	}
	return t
}

func (c *oneOutcome) Finish(f *Facts) Result {
	for _, r := range c.unanswered() {
		c.fail("a client received no response to its search", "node %s, search %s", r.node, r.search)
	}
	if f.Incarnations == nil {
		c.notChecked("the nodes' outcomes were not read")
	}
	for i := range f.Incarnations {
		c.judge(&f.Incarnations[i])
	}
	return c.result("no search was sent")
}

func (c *oneOutcome) unanswered() []request {
	var left []request
	for r := range c.open {
		left = append(left, r)
	}
	slices.SortFunc(left, func(a, b request) int { return cmp.Or(cmp.Compare(a.node, b.node), cmp.Compare(a.search, b.search)) })
	return left
}

// judge compares the outcomes that an incarnation counted with those that its clients
// saw.
func (c *oneOutcome) judge(l *Incarnation) {
	name := incarnation{l.Node, l.Number}
	if l.Running > 0 {
		c.inconclusive("searches are still running on %v: %d", name, l.Running)
		return
	}
	t := c.of(name)
	var outcomes [kinds]uint64
	for _, o := range l.Outcomes {
		outcomes[completed] += o.Completed
		outcomes[throttled] += o.Throttled
		outcomes[failed] += o.Failed + o.Cancelled
	}
	// A coordinator that is closing fails searches without starting them.
	total, spare := outcomes[completed]+outcomes[throttled]+outcomes[failed], c.unbegun[l.Node]
	if total < t.begun || total > t.begun+spare {
		c.fail("a coordinator does not have exactly one outcome for each search", "%v: %d ended, %d started, %d sent but not started", name, total, t.begun, spare)
		return
	}
	for k := completed; k < kinds; k++ {
		most := t.seen[k] + t.seen[unseen]
		if k == failed {
			most += spare
		}
		if outcomes[k] < t.seen[k] || outcomes[k] > most {
			c.fail("a coordinator's outcomes differ from those that its clients saw",
				"%v: %s %d, but clients saw %d, and %d got no response", name, kindNames[k], outcomes[k], t.seen[k], t.seen[unseen])
		}
	}
}
