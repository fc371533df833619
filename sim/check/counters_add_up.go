package check

import (
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

// countersAddUp checks that each throttled search is counted exactly once. On each process of a
// node, total_throttled of all groups, plus the searches that the node reports it could not count,
// must equal the number of throttled searches in the events.
//
// A search that the throttle rejected but that ran anyway is not throttled for this purpose;
// [rejectionKept] reports it. A deleted group has no counters left to read, so its share of the sum
// is taken from the events.
type countersAddUp struct {
	findings
	// throttledNow has the searches that the throttle has rejected and that have not ended.
	throttledNow   map[request]bool
	throttledTotal map[incarnation]int
	// counted says how many throttled searches the events show as counted against each group.
	counted map[groupKey]uint64
}

func newCountersAddUp() *countersAddUp {
	return &countersAddUp{throttledNow: map[request]bool{}, throttledTotal: map[incarnation]int{}, counted: map[groupKey]uint64{}}
}

func (c *countersAddUp) Observe(e *history.Event) {
	switch r := requestOf(e); e.Kind {
	case string(probe.Rejected):
		c.exercised = true
		c.throttledNow[r] = true
		c.throttledTotal[incarnationOf(e)]++
	case string(probe.Counted):
		c.counted[groupKey{incarnationOf(e), e.Detail}]++
	case string(probe.Released):
		// Only a search that has run reports the step Released. So this one ran although the
		// throttle had rejected it, and it does not count as throttled.
		if c.throttledNow[r] {
			c.throttledTotal[incarnationOf(e)]--
			delete(c.throttledNow, r)
		}
	// A nested search has no response event. Its entry is dropped when the next search with the
	// same name reads the cluster state.
	case history.RequestAnswered, string(probe.CoordinatorRead):
		delete(c.throttledNow, r)
	}
}

func (c *countersAddUp) Finish(f *Facts) Result {
	c.judgeEach(f, "counters", c.judge)
	return c.result("no search was throttled")
}

func (c *countersAddUp) judge(name incarnation, final *Incarnation) {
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
			"%v throttled %d: %d counted, %d counted against deleted groups, %d not counted; the coordinator recorded %d as throttled",
			name, throttledTotal, inStats, inDeletedGroups, uncounted, throttled)
	}
}
