package size

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// These constants bound the total work of one wlmsim size command. A command that asks for too much
// fails at once, instead of running for hours or exhausting memory.
const (
	maxRuns     = 100_000
	maxSearches = 5_000_000_000
	// maxTallies bounds the number of per-load and per-user results. Those of loads stay in memory until all runs end.
	maxTallies = 5_000_000
)

// Runs estimates how many simulations [Question.Answer] will run, for a progress display. The real
// number can be larger if the needed limit turns out to be high.
func (q *Question) Runs() int {
	runsOfSearch := func(perLimit int) int { return (len(q.candidates) - 1) * perLimit }
	if q.bisect {
		const limits = 8           // A binary search tries about this many limits if the result is at most 16.
		const limitsAfterPilot = 3 // These are the result and its two neighbors.
		hasPilot := q.isWorthAPilot(variant{sample: q.sample, down: q.options.Down}, q.expectedSearches())
		runsOfSearch = func(perLimit int) int {
			if hasPilot && perLimit > 1 {
				return limits*pilotRuns(perLimit) + limitsAfterPilot*perLimit
			}
			return limits * perLimit
		}
	}

	runs := runsOfSearch(q.sample.runs) + q.sample.runs // The table also has a row without a limit.
	if len(q.goals) > 0 && hasActingSteps(q.file) {
		runs += q.sample.runs
	}
	if len(q.goals) > 0 {
		for _, v := range variants(q, q.goals.any(goal.protectsVictim), func(first string) string { return first }) {
			runs += runsOfSearch(cmp.Or(v.runs, (q.sample.runs+1)/2))
		}
	}
	return runs
}

// Long reports whether one of the scenario's loads replays more than 200,000 logged searches. Callers
// should then save memory rather than time.
func (q *Question) Long() bool {
	const arrivals = 200_000
	return slices.ContainsFunc(q.file.Load, func(l scenario.Load) bool { return len(q.file.Trace(l.Name)) > arrivals })
}

// requestsPerRun estimates the number of requests in the largest simulation.
func (q *Question) requestsPerRun() (most float64) {
	for _, c := range q.candidates {
		most = max(most, c.file.EstimatedRequests())
	}
	return most
}

// expectedSearches is like [Question.requestsPerRun], but also counts the searches of traces.
func (q *Question) expectedSearches() int {
	searches := int(q.requestsPerRun())
	for _, l := range q.file.Load {
		searches += len(q.file.Trace(l.Name))
	}
	return searches
}

// checkWork returns an error if the simulations would take too much time or memory.
func (q *Question) checkWork() error {
	tallies := 0
	for _, c := range q.candidates {
		if err := c.file.CheckWork(); err != nil {
			return err
		}
		users := 0
		for _, spec := range c.file.Load {
			users = max(users, spec.Users)
		}
		tallies += q.sample.runs * (len(c.file.Load) + users)
	}
	const advice = "use fewer --seeds or fewer values in --set"
	runs := q.Runs()
	searches := q.requestsPerRun() * float64(runs)
	switch {
	case runs > maxRuns:
		return fmt.Errorf("%d seeds per row would need %d runs: at most %d are allowed; %s",
			q.sample.runs, runs, maxRuns, advice)
	case searches > maxSearches:
		return fmt.Errorf("%d runs would send about %.0f searches: at most %d are allowed; %s",
			runs, searches, int64(maxSearches), advice)
	case tallies > maxTallies:
		return fmt.Errorf("%d runs would produce %d per-user and per-load results: at most %d are allowed; %s",
			runs, tallies, maxTallies, advice)
	}
	return nil
}

// maxConcurrentRuns returns how many simulations may run at once, however many cores there are. The bound
// is for memory: each simulation keeps the latency of every search until it ends.
func (q *Question) maxConcurrentRuns() int {
	const maxKeptSearches, maxLongRuns = 20_000_000, 3
	runs := max(1, int(maxKeptSearches/max(1, q.requestsPerRun())))
	if q.Long() {
		return min(runs, maxLongRuns)
	}
	return runs
}
