package size

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// lineBudget bounds the runs of one line under [Options].Sample, as in [load.Cost]: a few seconds.
const lineBudget = 8_000_000

// countedBudget replaces it if the count decides all goals, so that a run only adds latencies.
const countedBudget = lineBudget / 32

// sample is how much of a file is simulated for each line.
type sample struct {
	runs   int
	period []scenario.Traced // of the only load's trace; nil: all
	offset time.Duration     // of the period
	long   bool              // the trace exceeds the budget
}

// sampleFor first gives up seeds, which matter little to a trace, and then its quieter periods.
func (q *Question) sampleFor(budget, runs int) sample {
	f, cost := q.file.Filled(), 0
	for _, l := range f.Load {
		cost += load.Cost(&f.Cluster, f.Trace(l.Name))
	}
	if !q.options.Sample || cost*runs <= budget {
		return sample{runs: runs}
	}
	s := sample{runs: max(1, budget/cost), long: true}
	if q.counted() {
		s.runs, budget = 1, min(budget, countedBudget)
	}
	if cost > budget && len(f.Load) == 1 { // several loads have to stay aligned
		s.period, s.offset = q.busiestPeriod(max(1, int(float64(len(q.count.searches))*float64(budget)/float64(cost))))
	}
	return s
}

// counted reports whether there are goals, and the count of the whole trace decides them all.
func (q *Question) counted() bool {
	return len(q.goals) > 0 && q.onlyLimitsVary() && !slices.ContainsFunc(q.goals, func(g goal) bool {
		return !g.throttling() || q.count.whyInexact(&g.subject) != ""
	})
}

// busiestPeriod returns the n consecutive arrivals with the most searches in flight per bucket, in
// the groups in question. Few slow searches can need a higher limit than many fast ones.
func (q *Question) busiestPeriod(n int) (period []scenario.Traced, offset time.Duration) {
	c, asked := q.count, map[string]bool{}
	for _, g := range q.file.Groups {
		asked[g.Name] = q.asks(&g)
	}
	matters := make([]int64, len(c.senders))
	for i, s := range c.senders {
		about := func(g goal) bool { return !g.throttling() || g.selects(s.origin) }
		if asked[s.group] && (len(q.goals) == 0 || slices.ContainsFunc(q.goals, about)) {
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

// Long reports whether a trace is so long that memory matters more than time.
func (q *Question) Long() bool {
	const arrivals = 200_000
	return slices.ContainsFunc(q.file.Load, func(l scenario.Load) bool { return len(q.file.Trace(l.Name)) > arrivals })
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
