package world

import (
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

type (
	// Check is the result of one check.
	Check = check.Result
	// Plan says when the searches of a load are sent, to which nodes, and how they are retried.
	Plan = load.Plan
	// Planned is a search of a plan.
	Planned = load.Planned
	// Tally counts requests by outcome, and keeps the latencies of those served.
	Tally = load.Tally
	// Outcome is how a request ended for its client.
	Outcome = load.Outcome
)

// The outcomes.
const (
	Served    = load.Served
	Partial   = load.Partial
	Refused   = load.Throttled
	Cancelled = load.Cancelled
	Failed    = load.Failed
)

// OutcomeOf returns the outcome of the last attempt of a request.
func OutcomeOf(status int, refused, partial bool) Outcome {
	o := load.Response{Status: status, Throttled: refused, Partial: partial}.Outcome()
	if o == load.Rejected { // not among this package's outcomes
		return Failed
	}
	return o
}

// NewPlan returns the plan of a load of a filled file, as in a run with the seed.
func NewPlan(f *scenario.File, spec *scenario.Load, seed uint64) *Plan {
	return load.NewPlan(f, spec, seed)
}

// Sum returns the sum of tallies.
func Sum(tallies []*Tally) *Tally { return load.Sum(tallies) }

// NodeNames is [scenario.File.NodeNames].
func NodeNames(f *scenario.File) []string { return f.NodeNames() }

// Switches is [scenario.File.NodeSwitches].
func Switches(f *scenario.File) (wlm.Switches, error) { return f.NodeSwitches() }

// UserNames returns the users of a file and of its loads, sorted.
func UserNames(f *scenario.File) []string { return load.UserNames(f) }

// ServiceSeed returns the seed of the data nodes in a run with a seed.
func ServiceSeed(seed uint64) uint64 { return load.ServiceSeed(seed) }

// IndexBody returns the body of the request that creates an index.
func IndexBody(x *scenario.Index) string { return load.IndexBody(x) }
