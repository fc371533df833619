package resultmerge

import (
	"cmp"
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
)

// attempt is one result of a run, with the file that contains it. A run that was retried has several attempts.
type attempt struct {
	*result.Result
	file *File
}

// chooseAttempt returns the result that stands for all attempts at one run.
//
// A failed attempt is always preferred, since a failure need not repeat in a live run, or in a build that is not
// deterministic. Otherwise a finished attempt replaces a stopped one, as its retry. An attempt with other inputs,
// as from before an edit of the scenario, does not count as a retry.
func chooseAttempt(finished, stopped []attempt) *result.Result {
	slices.SortStableFunc(stopped, func(a, b attempt) int { return cmp.Compare(b.SimulatedSeconds, a.SimulatedSeconds) })
	failed := slices.DeleteFunc(slices.Concat(finished, stopped), func(a attempt) bool { return a.Verdict != check.Failed })
	if len(failed) > 0 {
		// Prefer a whole exploration to one that --stop-at-first has ended, since it may have further failures.
		whole := slices.IndexFunc(failed, func(a attempt) bool { return !triage.IsUnfinished(a.Result) })
		return failed[max(0, whole)].Result
	}
	for _, s := range stopped {
		if !slices.ContainsFunc(finished, s.mayShareInputs) {
			return s.Result
		}
	}
	// Prefer an attempt whose pass was withheld, since that records what the other runs of its command have not tried.
	withheld := slices.IndexFunc(finished, func(a attempt) bool { return a.Verdict == check.Inconclusive })
	return finished[max(0, withheld)].Result
}

// mayShareInputs reports whether two attempts may have run with the same scenario contents and flags. Releases up
// to 0.20.0 stored no digest. They recorded the inputs only with shards, so the answer is true if either file has none.
func (a attempt) mayShareInputs(b attempt) bool {
	if a.Digest != "" && b.Digest != "" {
		knowBothTraces := a.TracesDigest != "" && b.TracesDigest != ""
		return a.Digest == b.Digest && (!knowBothTraces || a.TracesDigest == b.TracesDigest)
	}
	inB := func(s report.Shard) bool {
		return slices.ContainsFunc(b.file.Shards, func(other report.Shard) bool { return other.Inputs == s.Inputs })
	}
	return len(a.file.Shards) == 0 || len(b.file.Shards) == 0 || slices.ContainsFunc(a.file.Shards, inB)
}

// ranOtherVersion reports whether the scenario or a trace was edited between two finished attempts.
func (a attempt) ranOtherVersion(b attempt) bool {
	// Without digests, the inputs also differ if only the ranges of seeds do. The runs then have the same events.
	hasDigests := a.Digest != "" && b.Digest != ""
	return !a.mayShareInputs(b) && (hasDigests || a.TraceHash != b.TraceHash)
}
