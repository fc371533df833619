package size

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
)

// pilotSearches is how many searches a run must send for a pilot to be worthwhile. A pilot is a search with fewer
// seeds, which tells the real search where to begin. With fewer searches, the real search takes only a few seconds
// from the limit 1, and its table then shows more limits.
const pilotSearches = 5000

// isWorthAPilot reports whether a pilot should go before a search from the bottom, under the circumstances of v. The
// result must not depend on where that search begins. So there must be only one group, and only goals on throttled
// searches.
func (q *Question) isWorthAPilot(v variant, sentPerRun int) bool {
	if len(q.axes) > 1 || !q.goals.onlyThrottling() || v.runs == 1 || sentPerRun < pilotSearches {
		return false
	}
	// If the seed cannot matter, each limit is simulated only once anyway.
	return !load.IgnoresSeed(v.fileOf(q, &q.candidates[0], v.period), v.down)
}

// pilotRuns returns how many runs a pilot gives each limit, if the real search gives it the given number.
func pilotRuns(runs int) int { return max(1, runs/10) }

// narrowAfterPilot is [bisection.narrow] for one group, but simulates few limits with all seeds.
func (b *bisection) narrowAfterPilot(brackets []bracket) error {
	if !b.clientsRetry() {
		if err := b.aimAtPilot(brackets, b.variant); err != nil {
			return err
		}
		return b.narrow(brackets)
	}

	// With retries, a limit can pass although the next one fails. A search that began at a guess could miss it.
	lowest := brackets[0].low
	if err := b.skipHopelessLimits(&brackets[0]); err != nil {
		return err
	}
	if err := b.narrow(brackets); err != nil || brackets[0].low == lowest {
		return err
	}
	// The table shows the limit below the result, even if that was skipped.
	_, err := b.try(func(int) int { return brackets[0].low })
	return err
}

// aimAtPilot repeats the search with a tenth of the runs of v, and makes the brackets begin at its result. Usually
// only that limit and a few next to it then need the full number of runs.
func (s *limitSearch) aimAtPilot(brackets []bracket, v variant) error {
	pilot := &bisection{limitSearch: s, variant: v}
	pilot.variant.runs = pilotRuns(v.runs)
	guesses := slices.Clone(brackets)
	if err := pilot.narrow(guesses); err != nil {
		return err
	}
	for i, guess := range guesses {
		brackets[i].first, brackets[i].nearFirst = guess.high, true
	}
	return nil
}

// skipHopelessLimits raises the lower end of a group's bracket, in the steps that the search would take, for as long
// as the first seed alone proves the limit too low.
func (b *bisection) skipHopelessLimits(around *bracket) error {
	pilot := &bisection{limitSearch: b.limitSearch, variant: b.variant}
	pilot.variant.runs = 1
	group := b.q.axes[0].group(b.q.file)
	for {
		limit := b.stepUp(around.low)
		c, err := pilot.try(func(int) int { return limit })
		if err != nil {
			return err
		}
		isHopeless := func(g goal) bool {
			return b.q.count.trafficOf(&g.subject, group).all > 0 && g.isMissedByAll(c.total(g), b.variant.runs)
		}
		if !c.throttles[group] || !b.q.goals.any(isHopeless) {
			return nil
		}
		around.low = limit
	}
}
