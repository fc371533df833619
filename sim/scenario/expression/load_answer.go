package expression

import "time"

// LoadAnswer is the result of a load, as its clients saw it.
type LoadAnswer struct {
	// Sent counts the searches that were sent. A retried search counts once.
	Sent     int `expr:"sent"`
	Attempts int `expr:"attempts"`
	Served   int `expr:"served"`
	// Partial counts the served searches that lack the results of some shards.
	Partial int `expr:"partial"`
	// Refused counts the searches whose last attempt got a 429 from their workload group, because of either its
	// concurrency limit or its resource limits on the coordinator. A search that a data node rejected for a resource
	// limit counts as Failed.
	Refused int `expr:"refused"`
	// GaveUp counts the searches that their client cancelled.
	GaveUp int `expr:"gave_up"`
	Failed int `expr:"failed"`
	// RefusedShare is Refused divided by Sent.
	RefusedShare float64 `expr:"refused_share"`
	// Latency summarizes the latencies of the served searches. It is nil if no search was served.
	Latency *Latency `expr:"latency"`

	// InFlight counts the searches that were sent and have not ended, including those whose client
	// waits to retry.
	InFlight int `expr:"in_flight"`

	// Throttled and Rejected split the 429s by cause. A throttled search exceeded its group's
	// concurrency limit; a rejected search hit a resource limit or a full thread pool.
	Throttled      int     `expr:"throttled"`
	ThrottledShare float64 `expr:"throttled_share"`
	Rejected       int     `expr:"rejected"`

	// Status429 counts the searches whose last attempt got HTTP status 429, whatever the cause.
	Status429 int `expr:"status_429"`
	// Status429Share is Status429 divided by Sent.
	Status429Share float64 `expr:"status_429_share"`
	// StatusOther counts the searches that ended with neither 200 nor 429, except for those that
	// their client cancelled.
	StatusOther int `expr:"status_other"`
	// LatencyAll summarizes the latencies of all finished searches, including failed ones. It is
	// zero if no search has finished.
	LatencyAll Latency `expr:"latency_all"`
	// TimedOut counts the served searches whose response has timed_out: true.
	TimedOut int `expr:"timed_out"`

	// Queued counts the finished attempts that have waited in a request queue, however their waits ended.
	Queued int `expr:"queued"`
	// Wait summarizes the waits so far of all attempts that a coordinator has admitted or queued. An attempt that was
	// admitted at once has waited for 0s.
	Wait Latency `expr:"wait"`

	// HasWaits is false if Wait covers no attempt. That is always so under a profile without request queues.
	HasWaits bool `expr:"-"`
	// CountsFromZero makes the counts of a load that has sent nothing 0, instead of missing.
	CountsFromZero bool `expr:"-"`

	// selection lets the methods From, Until and During recompute these counts for a shorter
	// period. It is nil unless this value was created to evaluate an expression.
	selection *selection `expr:"-"`
}

// Latency summarizes how long searches took, from the first request to the final response,
// including retries.
type Latency struct {
	Mean time.Duration `expr:"mean"`
	P50  time.Duration `expr:"p50"`
	P90  time.Duration `expr:"p90"`
	P95  time.Duration `expr:"p95"`
	P99  time.Duration `expr:"p99"`
	Max  time.Duration `expr:"max"`
}
