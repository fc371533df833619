package check

import (
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

// countersAddUp checks that a node's statistics count each throttled search exactly once. For each
// node process, the number of throttled searches in the events must equal the sum of:
//
//   - total_throttled of all existing groups,
//   - the searches that were counted for groups that have since been deleted,
//   - the searches that the node says it failed to count.
//
// A bug can let a search run although the throttle rejected it. Such a search is left out here,
// because [rejectionKept] reports it.
type countersAddUp struct {
	findings
	// throttledNow has the searches that the throttle has rejected and that have not ended.
	throttledNow   map[request]bool
	throttledTotal map[incarnation]int
	// counted says how many throttled searches the events show as counted against each group.
	counted map[groupKey]uint64
}

func newCountersAddUp() *countersAddUp {
	return &countersAddUp{
		throttledNow:   map[request]bool{},
		throttledTotal: map[incarnation]int{},
		counted:        map[groupKey]uint64{},
	}
}

func (*countersAddUp) reads() []probe.Step {
	return []probe.Step{probe.CoordinatorRead, probe.Rejected, probe.Counted, probe.Released, history.RequestAnswered}
}

func (c *countersAddUp) Observe(e *history.Event) {
	switch r := requestOf(e); probe.Step(e.Kind) {
	case probe.Rejected:
		c.exercised = true
		c.throttledNow[r] = true
		c.throttledTotal[incarnationOf(e)]++
	case probe.Counted:
		c.counted[groupKey{incarnationOf(e), e.Detail}]++
	case probe.Released:
		// Only a search that has run reports the event Released. If the throttle had rejected this
		// search, it ran anyway, so it is taken out of the total of throttled searches.
		if c.throttledNow[r] {
			c.throttledTotal[incarnationOf(e)]--
			delete(c.throttledNow, r)
		}
	// Forget a search when its client gets the response, or when a later search with the same name starts. The
	// second case is needed because a nested search, such as a terms lookup, has no response event.
	case history.RequestAnswered, probe.CoordinatorRead:
		delete(c.throttledNow, r)
	}
}

func (c *countersAddUp) Finish(f *Facts) Result {
	c.checkIncarnations(f, "counters", c.checkFinal)
	return c.result("no search was throttled")
}

func (c *countersAddUp) checkFinal(name incarnation, final *Incarnation) {
	if final.StatsErr != nil {
		c.inconclusive("the counters of %v cannot be read: %v", name, final.StatsErr)
		return
	}
	inStats, throttled, uncounted := uint64(0), uint64(0), uint64(0)
	inDeletedGroups := uint64(0)
	for g, n := range c.counted {
		if g.incarnation == name && g.group != "" {
			inDeletedGroups += n
		}
	}
	for _, s := range final.Stats {
		inStats += s.Throttled
		inDeletedGroups -= c.counted[groupKey{name, s.ID}]
	}
	for _, o := range final.Outcomes {
		throttled += o.Throttled
		uncounted += o.Uncounted
	}
	throttledTotal := uint64(c.throttledTotal[name])
	if inStats+inDeletedGroups+uncounted != throttledTotal || throttled != throttledTotal {
		c.fail("the throttled counters do not add up to the number of throttled searches",
			"%v throttled %d of its searches, but counted %d for existing groups, %d for deleted groups and %d for no group, "+
				"and its coordinator recorded %d as throttled",
			name, throttledTotal, inStats, inDeletedGroups, uncounted, throttled)
	}
}
