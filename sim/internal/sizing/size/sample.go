package size

import (
	"fmt"
	"strconv"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// candidateBudget is roughly the most shard requests that replayed logs should cause while one limit is tried, over
// all its runs. That many take a few seconds. The budget applies only if [Options].Sample is set, and generated
// loads do not count towards it. [load.Cost] estimates the number of shard requests.
const candidateBudget = 8_000_000

// countedBudget is a smaller cap on the simulated shard requests than [candidateBudget]. It applies if a log's start
// times and durations are enough to check all goals ([inFlightCount]). The simulation then adds only the latencies in
// the result table, and any queueing in the replay, so it can be much shorter.
const countedBudget = candidateBudget / 64

// sample says how much is simulated to try one limit: how many runs, and which part of the log that the
// scenario replays.
type sample struct {
	runs   int
	period []scenario.Traced // Only this part of the log is simulated. nil means the whole log.
	offset time.Duration     // The simulated part starts this far into the log.
	// long is true if the log is too long to simulate in full in every run. There may then be fewer
	// runs than the user asked for, or only part of the log may be simulated.
	long bool
}

// sampleFor decides how much to simulate to try one limit. Normally that is the given number of runs,
// each of the whole log.
//
// If [Options].Sample is set, it tries to cut the work of replaying logs down to about budget shard requests. First
// it reduces the number of runs, because the runs of a replayed log differ little. If even one run is too much, it
// keeps only the log's busiest period, unless the scenario has several loads.
//
// If the count decides the goals of the only load, a log within the budget loses runs too, down to [countedBudget].
// It is kept whole, because a replay that fills the search pools needs more permits than the count shows.
// It keeps its runs if random coordinators decide the limit, since one run would leave no margin for chance.
func (q *Question) sampleFor(budget, runs int) sample {
	f := q.file.Filled()
	cost := 0
	for _, l := range f.Load {
		cost += load.Cost(&f.Cluster, f.Trace(l.Name))
	}
	if !q.options.Sample || cost == 0 {
		return sample{runs: runs}
	}
	if cost*runs <= budget {
		isCheap := cost*runs <= countedBudget || (cost <= countedBudget && load.IgnoresSeed(f, q.options.Down))
		if isCheap || len(f.Load) > 1 || !q.countDecidesGoals() || q.randomNodesDecide(f) {
			return sample{runs: runs}
		}
		return sample{runs: max(1, countedBudget/cost), long: true}
	}

	s := sample{runs: max(1, budget/cost), long: true}
	if q.countDecidesGoals() {
		s.runs = 1
		budget = min(budget, countedBudget)
	}
	// If there are several loads, their logs are kept whole, since cutting them would change how their
	// searches overlap.
	if cost > budget && len(f.Load) == 1 {
		s.period, s.offset = q.busiestPeriod(budget)
	}
	return s
}

// randomNodesDecide reports whether the only load of f draws its coordinators at random, and no worst case replaces
// that draw. f must have its defaults filled in.
func (q *Question) randomNodesDecide(f *scenario.File) bool {
	hasWorstCase := q.assumesNodes(q.file.Load[0]) || q.needsEveryNodeCase(q.file.Load[0])
	return !hasWorstCase && load.NewPlans(f, q.options.Seed, "")[0].DrawsNodes()
}

// countDecidesGoals reports whether there are goals, and all of them can be judged without a simulation,
// by counting how the logged searches overlap ([inFlightCount]).
func (q *Question) countDecidesGoals() bool {
	return len(q.goals) > 0 && q.axes.onlyLimits() && !q.goals.any(func(g goal) bool {
		return !g.boundsThrottling() || q.count.cannotCount(&g.subject)
	})
}

// busiestPeriod returns the busiest part of the replayed log that can be simulated with about budget
// shard requests. The times in period are shifted to start at 0, and offset is its start in the whole
// log.
//
// Busy means that many searches overlap. Each search that matters to the goals gets a score: the number
// of searches in flight that use the same permits, itself included. The period with the highest sum
// wins. The arrival rate would be a worse measure, because a few slow searches can need a higher limit
// than many fast ones.
func (q *Question) busiestPeriod(budget int) (period []scenario.Traced, offset time.Duration) {
	c := q.count
	senderWeight := make([]int64, len(c.senders))
	for i, s := range c.senders {
		about := func(g goal) bool { return !g.boundsThrottling() || g.selects(s.origin) }
		if q.sizesGroup(s.group) && (len(q.goals) == 0 || q.goals.any(about)) {
			senderWeight[i] = 1
		}
	}
	scoreBefore := make([]int64, len(c.searches)+1) // Entry i is the score of the first i searches.
	for i, s := range c.searches {
		scoreBefore[i+1] = scoreBefore[i] + senderWeight[s.sender]*int64(s.inFlight)
	}
	score := func(first, n int) float64 { return float64(scoreBefore[first+n] - scoreBefore[first]) }
	return load.Busiest(&q.file.Filled().Cluster, c.senders[0].rows, budget, score)
}

// span returns the times at which the load l sends the searches of s.period in a simulation of its whole log.
func (s *sample) span(l scenario.Load) period {
	from := l.From + scenario.Duration(s.offset)
	return period{from: from, until: from + scenario.Duration(s.period[len(s.period)-1].At) + 1}
}

func (s *sample) String() string {
	text := strconv.Itoa(s.runs) + " seeds"
	if s.runs == 1 {
		text = "1 seed"
	}
	if n := len(s.period); n > 0 {
		text += fmt.Sprintf(" and only the busiest %v (%d searches, starting at %v)",
			s.period[n-1].At.Round(time.Second), n, s.offset.Round(time.Second))
	}
	return text
}
