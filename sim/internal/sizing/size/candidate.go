package size

import (
	"errors"
	"slices"

	"github.com/wlmsim/wlmsim/internal/throttlekey"
	"github.com/wlmsim/wlmsim/sim/internal/engines"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// candidate is one combination of the values being compared, such as node_limit 4 with shared_limit 2,
// and the results of simulating it. It has one value for each varied scenario key ([axis]), and becomes
// one row of the result table.
type candidate struct {
	result.Line
	assignments []string       // assignments has the settings to simulate, as in "groups.g.node_limit=4".
	file        *scenario.File // file is the scenario with these settings applied.
	ineffective error          // ineffective says why these limits cannot affect the goals, or is nil.

	// The remaining fields are set by the simulation.

	// whyFailing says why the results cannot be used to judge the limit, for example because most
	// admitted searches time out. The limit then cannot pass. It is "" if the results are usable.
	whyFailing string
	// throttles tells for each group name whether any search ended as throttled by the group's limit. A
	// throttled attempt whose retry succeeded does not count; see [bisection.throttlesAny].
	throttles map[string]bool
	// ranked has the results of each goal on latency by the name of its subject, with one entry per run; see
	// [rankLostSearches].
	ranked  map[string][]result.Searches
	sampled bool // Of the logged searches that the scenario replays, only the busiest period was simulated.
}

// newCandidate prepares one set of settings for simulation, such as node_limit 4 with shared_limit 2.
// chosen[i] is the value for the scenario key q.axes[i]. It returns an error if these settings make the
// scenario invalid.
func (q *Question) newCandidate(chosen []string) (c candidate, err error) {
	c.Values = chosen
	for i, a := range q.axes {
		c.assignments = append(c.assignments, a.path+"="+chosen[i])
	}
	if c.file, err = q.file.Set(c.assignments...); err != nil {
		return c, err
	}
	f := q.options.filled(c.file)
	c.ineffective = q.whyIneffective(f)
	return c, errors.Join(q.checkDown(f), engines.CheckProfile(f))
}

// withAssignments returns the valid scenario f with the assignments applied. The result can be f itself, so the caller
// must not change it. [scenario.File.Set] would parse the whole file again even if there is no assignment.
func withAssignments(f *scenario.File, assignments []string) (*scenario.File, error) {
	if len(assignments) == 0 {
		return f, nil
	}
	return f.Set(assignments...)
}

// listCandidates fills q.candidates with the settings to simulate. There is one entry for each
// combination of the values in the --set options, the lowest limits first. For comparison, it adds a
// last entry in which the groups being sized have no limit.
func (q *Question) listCandidates() (err error) {
	var lists [][]string
	for _, a := range q.axes {
		lists = append(lists, a.values)
	}
	combinations, err := scenario.CombineValues(lists)
	if err != nil {
		return err
	}

	for _, chosen := range combinations {
		c, err := q.newCandidate(chosen)
		if err != nil {
			return err
		}
		// If every limit is "none", the combination is skipped: an entry without limits is added below.
		if !q.axes.anyLimit() || len(q.limitedGroups(c.file)) > 0 {
			q.candidates = append(q.candidates, c)
		}
	}

	unlimited := candidate{Free: true}
	for _, a := range q.axes {
		value := ""
		if a.isLimit {
			value = "none"
		}
		unlimited.Values = append(unlimited.Values, value)
	}
	for _, g := range q.limitedGroups(q.file) {
		for _, f := range throttlekey.Fields(g.NodeLimit, g.SharedLimit) {
			if f.Value > 0 {
				unlimited.assignments = append(unlimited.assignments, "groups."+g.Name+"."+f.Name+"=none")
			}
		}
	}
	unlimited.file, err = withAssignments(q.file, unlimited.assignments)
	q.candidates = append(q.candidates, unlimited)
	return err
}

// Scenarios returns the file under each combination of the values that are compared. The caller must not change them.
func (q *Question) Scenarios() (files []*scenario.File) {
	for _, c := range q.candidates {
		files = append(files, c.file)
	}
	return files
}

// totalLimit returns the sum of c's limits, such as 6 for node_limit 4 with shared_limit 2. It serves
// to sort the rows of the result table. A value such as "none" counts as 0.
func (c *candidate) totalLimit() (sum int) {
	for _, value := range c.Values {
		sum += int(limitRank(value, true))
	}
	return sum
}

// runsFor returns the results that decide whether c's limits meet the goal g, with one entry per run.
// These are normally the simulated results. For a goal on latency, their percentiles include the lost searches.
//
// A goal such as logs.throttled < 2% may have a second source: the number of throttled searches as
// calculated from a log's start times and durations ([inFlightCount]). That number is returned instead
// in two cases:
//
//   - Only part of the log was simulated.
//   - The calculated number misses the goal. This way, a limit passes only if both sources agree.
func (c *candidate) runsFor(g goal) []result.Searches {
	if g.metric.isLatency {
		return c.ranked[g.name]
	}
	runs := c.Runs(g.name)
	if counted, ok := c.Counted[g.name]; ok && g.boundsThrottling() && (c.sampled || !g.met(&counted)) {
		return slices.Repeat([]result.Searches{counted}, len(runs))
	}
	return runs
}

// total returns the results of the searches that the goal g is about, combined over all runs of c.
func (c *candidate) total(g goal) *result.Searches { return new(result.Together(c.runsFor(g))) }

// misses reports whether c's limits miss the goal g, judged by all runs together, or may meet it only by chance. A
// goal without searches is not missed; [limitSearch.whyFailing] decides whether it makes the results unusable.
func (c *candidate) misses(g goal) bool {
	return !c.lacksSearchesOf(g) && (!g.met(c.total(g)) || c.meetsByChance(g))
}

// lacksSearchesOf reports whether the simulations of c sent none of the searches that g is about.
func (c *candidate) lacksSearchesOf(g goal) bool { return c.total(g).Sent == 0 }
