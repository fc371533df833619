package page

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/result"
)

// derived has the fields that page.js adds to a result, or replaces in it, because the result's JSON lacks them in a
// form that a script can draw.
type derived struct {
	Seed uint64 `json:"seed,string"` // JavaScript would round a large number.
	// HadEvents is false if the result has no sign of any event, as when its run never started. No page and no file
	// can then show its steps.
	HadEvents bool   `json:"had_events"`
	Marks     []mark `json:"marks,omitempty"`
}

// derivedOf returns the derived fields of each result.
func derivedOf(listed []*result.Result) []derived {
	all := make([]derived, len(listed))
	for i, r := range listed {
		all[i].Seed = r.Seed
		all[i].HadEvents = r.TraceHash != "" || r.SimulatedSeconds > 0 || r.Searches.Sent > 0 || r.Timeline != nil
		if t := r.Timeline; t != nil {
			all[i].Marks = marksOf(t.Changes, t.MoreChanges == 0)
		}
	}
	return all
}

// withSummaries returns the results, each with a summary. Earlier releases have stored none for a run that never
// started, so such a result is replaced by a copy whose summary is made from its checks.
func withSummaries(results []*result.Result) []*result.Result {
	results = slices.Clone(results)
	for i, r := range results {
		if r.Summary != "" || len(r.Checks) == 0 {
			continue
		}
		current := *r
		current.Checks = nil
		if r.Exploration != nil {
			current.Exploration = new(*r.Exploration) // Copy it, since Add modifies it.
		}
		current.Add(r.Checks...)
		results[i] = &current
	}
	return results
}
