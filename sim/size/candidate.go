package size

import (
	"errors"
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// candidate is one row of the result table: one value for each axis, and the results of its runs.
type candidate struct {
	result.Line
	assignments []string       // They turn the question's file into the candidate's.
	file        *scenario.File // It has the candidate's values.
	ineffective error          // It says why the limits cannot affect the goals, or is nil.

	// A run sets the remaining fields.
	failing   string          // It says whose searches mostly fail, or is "".
	throttles map[string]bool // It is true for each group whose limit throttled a search.
	sampled   bool            // Only the busiest period of the trace was simulated.
}

// maxCandidates bounds the combinations of listed values.
const maxCandidates = 1000

// newCandidate returns the candidate that has one of the values for each axis.
func (q *Question) newCandidate(values []string) (c candidate, err error) {
	c.Values = values
	for i, a := range q.axes {
		c.assignments = append(c.assignments, a.path+"="+values[i])
	}
	if c.file, err = q.file.Set(c.assignments...); err != nil {
		return c, err
	}
	f := q.options.filled(c.file)
	c.ineffective = q.whyIneffective(f)
	return c, errors.Join(q.checkDown(f), checkProfile(f))
}

// listCandidates lists each combination of values, the lowest limits first, and then the
// candidate without a limit.
func (q *Question) listCandidates() (err error) {
	combinations := 1
	for _, a := range q.axes {
		if combinations *= len(a.values); combinations > maxCandidates {
			return fmt.Errorf("--set: more than %d combinations of values", maxCandidates)
		}
	}
	for n := range combinations {
		values := make([]string, len(q.axes))
		for i, a := range slices.Backward(q.axes) {
			values[i] = a.values[n%len(a.values)]
			n /= len(a.values)
		}
		c, err := q.newCandidate(values)
		if err != nil {
			return err
		}
		if !q.axes.anyLimit() || len(q.limitedGroups(c.file)) > 0 { // Otherwise it would repeat the last candidate.
			q.candidates = append(q.candidates, c)
		}
	}
	unlimited := candidate{Line: result.Line{Free: true}}
	for _, a := range q.axes {
		unlimited.Values = append(unlimited.Values, map[bool]string{true: "none"}[a.isLimit])
	}
	for _, g := range q.limitedGroups(q.file) {
		if g.NodeLimit > 0 {
			unlimited.assignments = append(unlimited.assignments, "groups."+g.Name+".node_limit=none")
		}
		if g.SharedLimit > 0 {
			unlimited.assignments = append(unlimited.assignments, "groups."+g.Name+".shared_limit=none")
		}
	}
	unlimited.file, err = q.file.Set(unlimited.assignments...)
	q.candidates = append(q.candidates, unlimited)
	return err
}

// totalLimit adds up the candidate's limits, by which candidates with several axes are ordered.
func (c *candidate) totalLimit() (sum int) {
	for _, value := range c.Values {
		sum += int(limitRank(value, true))
	}
	return sum
}

// runsFor returns the searches by which a goal is judged, one entry for each run. For a throttling
// goal, the count of the whole trace takes their place if only a sample was simulated, or if the
// count misses the goal.
func (c *candidate) runsFor(g goal) []result.Searches {
	runs := c.Runs(g.name)
	if counted, ok := c.Counted[g.name]; ok && g.throttling() && (c.sampled || !g.met(&counted)) {
		return slices.Repeat([]result.Searches{counted}, len(runs))
	}
	return runs
}

// total returns the searches of a goal in all runs together.
func (c *candidate) total(g goal) *result.Searches { return new(result.Together(c.runsFor(g))) }

// misses reports whether the runs, taken together, miss a goal.
func (c *candidate) misses(g goal) bool { return !g.met(c.total(g)) }
