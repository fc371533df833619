package size

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// candidateBudget bounds the work for one candidate under [Options].Sample. Its unit is that of
// [load.Cost], and it amounts to a few seconds.
const candidateBudget = 8_000_000

// countedBudget is the bound if the count decides all goals. The simulation then only supplies the
// latencies in the table.
const countedBudget = candidateBudget / 32

// sample is how much of a file is simulated for each candidate.
type sample struct {
	runs   int
	period []scenario.Traced // If it is not nil, it replaces the trace of the file's only load.
	offset time.Duration     // The period starts at this time in the trace.
	long   bool              // The trace exceeds the budget, so runs or searches were left out.
}

// sampleFor returns a sample that fits a budget. It first gives up seeds, which matter little to a
// trace, and then the trace's quieter periods.
func (q *Question) sampleFor(budget, runs int) sample {
	f, cost := q.file.Filled(), 0
	for _, l := range f.Load {
		cost += load.Cost(&f.Cluster, f.Trace(l.Name))
	}
	if !q.options.Sample || cost*runs <= budget {
		return sample{runs: runs}
	}
	s := sample{runs: max(1, budget/cost), long: true}
	if q.countDecides() {
		s.runs, budget = 1, min(budget, countedBudget)
	}
	if cost > budget && len(f.Load) == 1 { // Cutting one of several loads would change how they overlap.
		s.period, s.offset = q.busiestPeriod(max(1, int(float64(len(q.count.searches))*float64(budget)/float64(cost))))
	}
	return s
}

// countDecides reports whether there are goals, and the count of the whole trace decides them all.
func (q *Question) countDecides() bool {
	return len(q.goals) > 0 && q.axes.onlyLimits() && !q.goals.any(func(g goal) bool {
		return !g.throttling() || q.count.inexact(&g.subject)
	})
}

// busiestPeriod returns the n consecutive arrivals with the most searches in flight per bucket, in
// the sized groups. Few slow searches can need a higher limit than many fast ones.
func (q *Question) busiestPeriod(n int) (period []scenario.Traced, offset time.Duration) {
	c := q.count
	matters := make([]int64, len(c.senders))
	for i, s := range c.senders {
		about := func(g goal) bool { return !g.throttling() || g.selects(s.origin) }
		if q.sizesGroup(s.group) && (len(q.goals) == 0 || q.goals.any(about)) {
			matters[i] = 1
		}
	}
	weight := func(i int) int64 { return matters[c.searches[i].sender] * int64(c.searches[i].inFlight) }
	var first int
	var sum, most int64
	for i := range c.searches {
		sum += weight(i)
		if i >= n {
			sum -= weight(i - n)
		}
		if sum > most {
			first, most = max(0, i+1-n), sum
		}
	}
	period = slices.Clone(c.senders[0].rows[first : first+n])
	offset = period[0].At
	for i := range period {
		period[i].At -= offset
	}
	return period, offset
}

func (s *sample) String() string {
	text := strconv.Itoa(s.runs) + " seeds"
	if s.runs == 1 {
		text = "1 seed"
	}
	if n := len(s.period); n > 0 {
		text += fmt.Sprintf(" and only the busiest %v (%d searches, starting at %v)", s.period[n-1].At.Round(time.Second), n, s.offset.Round(time.Second))
	}
	return text
}
