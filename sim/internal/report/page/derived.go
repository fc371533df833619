package page

import (
	"github.com/wlmsim/wlmsim/sim/internal/report/replaycmd"
	"github.com/wlmsim/wlmsim/sim/result"
)

// derived has the fields that page.js adds to a result, or replaces in it, because the result's JSON lacks them in a
// form that a script can draw.
type derived struct {
	Seed uint64 `json:"seed,string"` // JavaScript would round a large number.
	// HadEvents is false if the result has no sign of any event, as when its run never started. No page and no file
	// can then show its steps.
	HadEvents bool `json:"had_events"`
	// ReplayCaveat says why the result's command may give another verdict; see [replaycmd.Caveat].
	ReplayCaveat string `json:"replay_caveat,omitempty"`

	// A result has at most one of these views. A sizing has its view in the [overview].
	Run  *runView  `json:"run,omitempty"`
	Race *raceView `json:"race,omitempty"`
}

// derivedOf returns the derived fields of each result.
func derivedOf(listed []*result.Result) []derived {
	all := make([]derived, len(listed))
	for i, r := range listed {
		all[i].Seed, all[i].ReplayCaveat = r.Seed, replaycmd.Caveat(r)
		all[i].HadEvents = r.TraceHash != "" || r.SimulatedSeconds > 0 || r.Searches.Sent > 0 || r.Timeline != nil
		if r.Exploration != nil {
			all[i].Race = newRaceView(r)
		} else if r.Sizing == nil {
			all[i].Run = newRunView(r)
		}
	}
	return all
}

// withoutViewed returns copies of the results without the large fields that their [derived] views replace. That keeps a
// page small, and leaves the scripts nothing to compute from.
func withoutViewed(results []*result.Result) []*result.Result {
	copies := make([]*result.Result, len(results))
	for i, r := range results {
		c := *r
		c.Loads, c.LoadDetails, c.IdleGroups, c.Timeline = nil, nil, nil, nil
		if r.Exploration != nil {
			c.Exploration = new(*r.Exploration)
			c.Exploration.Outcomes, c.Exploration.Setup = []result.Outcome{}, nil
		}
		copies[i] = &c
	}
	return copies
}
