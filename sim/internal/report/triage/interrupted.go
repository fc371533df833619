package triage

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Interrupted is the [check.Result.Symptom] of the check that says that a signal has stopped a run.
const Interrupted = "interrupted"

// ProcessCheck is the name of the check that says why a run or an exploration did not come to its end.
const ProcessCheck = "process"

// If a campaign of many runs ends early, an extra result says so. It has CampaignFile as its file, and one check
// named FinishedCheck.
const (
	CampaignFile  = "campaign"
	FinishedCheck = "finished"
)

// wasInterrupted reports whether a signal has stopped a run or an exploration. Unlike a timeout, a signal does not
// point to a problem in the scenario.
func wasInterrupted(r *result.Result) bool {
	hasOtherReason := func(c result.Check) bool { return c.Name == ProcessCheck && c.Symptom != Interrupted }
	return r.Incomplete && !slices.ContainsFunc(r.Checks, hasOtherReason)
}

// These are the names of the checks that can end an exploration early.
const (
	ExploreCheck  = "explore" // It says how the exploration itself went.
	DeadlockCheck = "deadlock"
)

// IsUnfinished reports whether a run or an exploration ended before it could decide its checks. That is so after a
// timeout or a signal. An exploration also ends early at a deadlock, if it cannot go on, or if its caller stops it
// after a failure.
func IsUnfinished(r *result.Result) bool {
	endsExploration := func(c result.Check) bool {
		return c.Name == DeadlockCheck || (c.Name == ExploreCheck && c.Verdict == check.Inconclusive)
	}
	return r.Incomplete || (r.Exploration != nil && slices.ContainsFunc(r.Checks, endsExploration))
}

// isEarlyEnd reports whether r is the extra result that says that a campaign ended early. It belongs to no run.
func isEarlyEnd(r *result.Result) bool {
	return r.File == CampaignFile && len(r.Checks) == 1 && r.Checks[0].Name == FinishedCheck
}

// IsOnlyStopped reports whether a result says no more than that it, or its campaign, was stopped. Such a result is
// listed, but does not count as a problem of the scenario.
func IsOnlyStopped(r *result.Result) bool {
	return isEarlyEnd(r) || (wasInterrupted(r) && r.Verdict != check.Failed)
}

// Counted returns how many of the results could have shown a failure, which excludes those for which
// [IsOnlyStopped] is true. Reports print it as the total, as in "2 of 50 runs".
func Counted(results []*result.Result) (n int) {
	for _, r := range results {
		if !IsOnlyStopped(r) {
			n++
		}
	}
	return n
}
