package resultmerge

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
)

// maxListed is the largest number of runs that the messages about unfinished or duplicate runs name. Further runs
// are only counted.
const maxListed = 3

// Unfinished returns messages about the runs of a merged document that were stopped midway or are listed as not
// run, and that no retry has replaced. A shard does not list the runs that it never started; [Gaps] reports such a
// shard instead.
func Unfinished(d report.Document) (gaps []string) {
	var stopped []string
	for _, r := range d.Results {
		if r.Incomplete {
			stopped = append(stopped, cmp.Or(r.StartedAs, r.Repeat))
		}
	}
	if stopped != nil {
		gaps = append(gaps, "stopped before the end: "+listRuns(stopped))
	}
	var missing []string
	for _, run := range notRunOf(d) {
		missing = append(missing, cmp.Or(run.Command, run.Name))
	}
	if missing != nil {
		gaps = append(gaps, "no result: "+listRuns(missing))
	}
	return gaps
}

func listRuns(names []string) string {
	text := strings.Join(names[:min(len(names), maxListed)], "; ")
	if len(names) > maxListed {
		text += fmt.Sprintf("; and %d more", len(names)-maxListed)
	}
	return text
}

// AddTruncated adds a problem to a merged document for each of paths, which are result files that are empty or
// truncated. whole has the files that could be read.
//
// The merged document may be merged again, and must then still show that results are missing. Usually the truncated
// file's shard leaves a gap that [Gaps] reports. If there is no gap, the file may have been the only one of another
// campaign. Its runs are then listed in NotRun, until a complete file with the same base name is merged.
func AddTruncated(merged *report.Document, paths []string, whole []File) {
	runsIn := func(file string) string { return "the runs in " + filepath.Base(file) }
	for _, file := range whole {
		merged.NotRun = slices.DeleteFunc(merged.NotRun, func(name string) bool { return name == runsIn(file.Path) })
	}
	leavesGap := len(paths) > 0 && Gaps(merged.Shards) != nil
	for _, file := range paths {
		merged.Problems = append(merged.Problems, file+": empty or truncated; if its shard was killed, run that shard again")
		if !leavesGap && !slices.Contains(merged.NotRun, runsIn(file)) {
			merged.NotRun = append(merged.NotRun, runsIn(file))
		}
	}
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
	return finished[0].Result
}

// mayShareInputs reports whether two attempts may have run with the same scenario contents and flags. Only files
// that describe their shards record those inputs, so the answer is true if either file has no shards.
func (a attempt) mayShareInputs(b attempt) bool {
	inB := func(s report.Shard) bool {
		return slices.ContainsFunc(b.file.Shards, func(other report.Shard) bool { return other.Inputs == s.Inputs })
	}
	return len(a.file.Shards) == 0 || len(b.file.Shards) == 0 || slices.ContainsFunc(a.file.Shards, inB)
}
