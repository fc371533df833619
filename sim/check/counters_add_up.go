package check

import (
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

// countersAddUp: on each incarnation of a node, total_throttled of all groups plus the
// uncounted rejections equals the number of throttled searches.
//
// Every search that reached step wlm.rejected got a 429 unless it ran nevertheless. A
// deleted group no longer has counters, so its counts come from the events.
type countersAddUp struct {
	findings
	refused map[request]bool
	given   map[incarnation]int
	counted map[incarnation]map[string]uint64 // by group
}

func newCountersAddUp() *countersAddUp {
	return &countersAddUp{refused: map[request]bool{}, given: map[incarnation]int{}, counted: map[incarnation]map[string]uint64{}}
}

func (c *countersAddUp) Observe(e *history.Event) {
	switch r := requestOf(e); e.Kind {
	case string(probe.Rejected):
		c.exercised = true
		c.refused[r] = true
		c.given[incarnationOf(e)]++
	case string(probe.Counted):
		c.count(incarnationOf(e), e.Detail)
	case string(probe.Released):
		if c.refused[r] { // it ran nevertheless
			c.given[incarnationOf(e)]--
			delete(c.refused, r)
		}
	case history.RequestAnswered, string(probe.CoordinatorRead): // a nested search has no response event
		delete(c.refused, r)
	}
}

func (c *countersAddUp) count(l incarnation, on string) {
	if on == "" {
		return
	}
	if c.counted[l] == nil {
		c.counted[l] = map[string]uint64{}
	}
	c.counted[l][on]++
}

func (c *countersAddUp) Finish(f *Facts) Result {
	if f.Incarnations == nil {
		c.notChecked("the nodes' counters were not read")
	}
	for i := range f.Incarnations {
		c.judge(&f.Incarnations[i])
	}
	return c.result("no search was throttled")
}

func (c *countersAddUp) judge(l *Incarnation) {
	name := incarnation{l.Node, l.Number}
	if l.StatsErr != nil {
		c.inconclusive("the counters of %v cannot be read: %v", name, l.StatsErr)
		return
	}
	inStats, throttled, uncounted := uint64(0), uint64(0), uint64(0)
	counted := c.counted[name]
	ofGone := uint64(0)
	for _, n := range counted {
		ofGone += n
	}
	for _, s := range l.Stats {
		inStats += s.Throttled
		ofGone -= counted[s.ID]
	}
	for _, o := range l.Outcomes {
		throttled += o.Throttled
		uncounted += o.Uncounted
	}
	given := uint64(c.given[name])
	if inStats+ofGone+uncounted != given || throttled != given {
		c.fail("the throttled counters do not add up to the number of throttled searches",
			"%v throttled %d: %d counted, %d counted against deleted groups, %d not counted; the coordinator recorded %d as throttled",
			name, given, inStats, ofGone, uncounted, throttled)
	}
}
