package result

import "cmp"

// Legacy has the fields that a result had in format 1. [Result.Add] derives them
// from the current ones, which new code should read instead.
type Legacy struct {
	Scenario       string    // About, or else the name of the file
	VirtualSeconds float64   // the same as Result.SimulatedSeconds
	LatencyMS      LatencyMS // the same as Searches.Latency; if [Result.Migrated], the latency of all searches

	Strategy  string    // "random" if Exploration.Drawn, else "dfs"; if [Result.Migrated], the stored value
	Schedules int       // the same as Exploration.Schedules
	Pruned    int       // 0, unless the result was read from format 1
	Complete  bool      // the same as Exploration.Complete
	Outcomes  []Outcome // the same as Exploration.Outcomes
}

// deriveLegacy fills r.Legacy from the current fields. It keeps the values that cannot be derived, which only a
// result that was read from format 1 has.
func (r *Result) deriveLegacy() {
	r.Scenario = cmp.Or(r.About, r.Name())
	r.VirtualSeconds = r.SimulatedSeconds
	if r.Searches.Latency != nil {
		r.LatencyMS = *r.Searches.Latency
	}
	e := r.Exploration
	if e == nil {
		return
	}
	r.Schedules, r.Complete, r.Outcomes = e.Schedules, e.Complete, e.Outcomes
	switch {
	case r.Migrated:
	case e.Drawn:
		r.Strategy = "random"
	default:
		r.Strategy = "dfs"
	}
}

// WithLegacy returns a copy of the result whose [Legacy] fields are up to date.
func (r *Result) WithLegacy() *Result {
	updated := *r
	updated.deriveLegacy()
	return &updated
}
