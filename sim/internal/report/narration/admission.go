package narration

import (
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/wlm"
)

// Admission has all that a coordinator has decided about one search, from the search's first event to its last. A
// nested search, and each repetition of a step, has its own Admission.
type Admission struct {
	Group   string
	Limited bool   // The group had a limit in the state that the search has read.
	By      string // the limit's "by", such as "username"; "" if the search has requested no permit
	// LocalBucket and SharedBucket are the hashes of the buckets in which the search has requested a permit.
	// Each is 0 if there was no such request.
	LocalBucket, SharedBucket uint64
	SharedLimit               int
	OwnerReply                string        // such as [wlm.SharedFull]; "" if the history has none
	OverLimit                 bool          // The search got no permit, and its group is not in monitor mode.
	QueueFull                 bool          // The search could have waited, but the request queue had no room.
	QueuedAt                  time.Duration // when the search has joined a request queue
	Dissolved                 string        // why the search has left a request queue without a permit; see [history.WhyDissolved]
	Admitted                  bool          // The search has begun to run.
}

func newAdmission(read *history.Event) *Admission {
	return &Admission{Group: read.Group, Limited: read.Limit+read.StepValues().SharedLimit > 0}
}

func (a *Admission) observe(e *history.Event) {
	switch probe.Step(e.Kind) {
	case probe.AcquireBegin:
		a.By, a.LocalBucket = e.Detail, e.Bucket
	case probe.SharedAsk:
		a.By, a.SharedBucket, a.SharedLimit = e.Detail, e.Bucket, e.Limit
	case probe.SharedAnswered:
		a.OwnerReply = e.Detail
	case probe.Rejected:
		a.OverLimit, a.QueueFull = true, e.Detail == probe.QueueFull
	case probe.Queued:
		a.QueuedAt = e.At
	case probe.Dequeued:
		a.Dissolved = history.WhyDissolved(e.Detail)
	case probe.FannedOut, probe.Merged, probe.Released:
		a.Admitted = true
	}
}

// Throttled reports whether the coordinator has decided on a 429. That differs from OverLimit, because a known bug
// can admit a search that is over its limit.
func (a *Admission) Throttled() bool { return a.OverLimit && !a.Admitted }

// Cause returns why a throttled search got no permit.
func (a *Admission) Cause() outcome.Metric {
	switch {
	case a.QueueFull:
		return outcome.Metrics.QueueFull
	case a.SharedBucket == 0:
		return outcome.Metrics.NodeLimit
	case a.OwnerReply == "":
		return outcome.Metrics.OtherCause
	case a.OwnerReply == wlm.SharedFull:
		return outcome.Metrics.SharedLimit
	}
	return outcome.Metrics.OwnerUnavailable
}
