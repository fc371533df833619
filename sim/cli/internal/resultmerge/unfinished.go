package resultmerge

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/report"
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
