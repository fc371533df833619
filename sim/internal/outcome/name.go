package outcome

import "slices"

// names has the name under which an event records each outcome. Histories store these names, so they must not change.
// [Served] has none, because nearly all searches end that way. Outcomes that no chart tells apart share a name.
var names = [numOutcomes]string{
	Partial: "partial", PartialTimedOut: "partial", TimedOut: "only_timed_out", Cancelled: "gave_up",
	Throttled: "throttled", NodeLimit: "node_limit", SharedLimit: "shared_limit", OwnerUnavailable: "owner_unavailable",
	QueueFull: "queue_full",
	Rejected:  "rejected", Contended: "resource_limit", ShardContended: "resource_limit", FullPool: "full_pool",
	Failed: "status_other", NoResponse: "status_other", Status400: "status_other", Status403: "status_other",
	Status404: "status_other", Status500: "status_other", Status503: "status_other",
	InFlight: "in_flight",
}

// Name returns the name of the narrowest metric that has the outcome, apart from the causes of errors. It returns ""
// for [Served].
func (o Outcome) Name() string { return names[o] }

// Named returns the first outcome with the given [Outcome.Name], or [Failed] if there is none.
func Named(name string) Outcome {
	if o := slices.Index(names[:], name); o >= 0 {
		return Outcome(o)
	}
	return Failed
}
