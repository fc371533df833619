package world

import (
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// These types are defined in other packages. They remain here because releases exported them.
type (
	// Check is the verdict on one invariant or one expectation of a scenario.
	Check = check.Result
	// A Plan describes one load (a stream of searches in a scenario): when each search is sent, to
	// which node, and how it is retried.
	Plan = load.Plan
	// Planned is one search of a [Plan].
	Planned = load.Planned
	// A Tally counts requests by outcome, and keeps the latencies of those that were served.
	Tally = load.Tally
	// An Outcome says how a request ended for its client.
	Outcome = outcome.Outcome
)

// These are the values of [Outcome]. Refused means that a workload group's limit throttled the
// search.
const (
	Served    = outcome.Served
	Partial   = outcome.Partial
	Refused   = outcome.Throttled
	Cancelled = outcome.Cancelled
	Failed    = outcome.Failed
)

// OutcomeOf returns the outcome of a request, given the HTTP status of its last attempt, whether
// that was throttled, and whether its results were partial.
func OutcomeOf(status int, refused, partial bool) Outcome {
	o := load.Response{Status: status, Throttled: refused, Partial: partial}.Outcome()
	// This package's outcome Failed also covers a rejection by a full pool, and every kind of
	// error.
	if o == outcome.Rejected || outcome.IsError(o) {
		return Failed
	}
	return o
}

// NewPlan returns the searches that one load of a scenario file sends in a run with the given seed.
// The file must have its defaults filled in; see [scenario.File.Filled].
func NewPlan(f *scenario.File, spec *scenario.Load, seed uint64) *Plan {
	return load.NewPlan(f, spec, seed)
}

// Sum returns a tally with the combined request counts and latencies of several tallies.
func Sum(tallies []*Tally) *Tally { return load.Sum(tallies) }

// NodeNames returns the names of the nodes with which a file's cluster starts; see
// [scenario.File.NodeNames].
func NodeNames(f *scenario.File) []string { return f.NodeNames() }

// Switches returns the variants of the throttle's behavior that a scenario file selects; see
// [scenario.File.NodeSwitches].
func Switches(f *scenario.File) (wlm.Switches, error) { return f.NodeSwitches() }

// UserNames returns the sorted names of the users that a scenario file declares, and of those who
// send the searches of its loads.
func UserNames(f *scenario.File) []string { return load.UserNames(f) }

// ServiceSeed derives, from the seed of a run, the seed with which data nodes choose how long each
// search takes on a shard.
func ServiceSeed(seed uint64) uint64 { return load.ServiceSeed(seed) }

// IndexBody returns the body of the HTTP request that creates an index.
func IndexBody(x *scenario.Index) string { return load.IndexBody(x) }
