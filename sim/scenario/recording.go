package scenario

import (
	"regexp"
	"slices"
	"strings"
)

// This file has what wlmsim up --record and the readers of its files agree on. A recording is an
// ordinary scenario, so no key marks it. A recording whose searches are in trace files is recognized by its first
// load, and by its expectation on that load's throttled searches:
//
//	if IsRecording(f) && RecordingHas429s(f) {
//		fmt.Println("the clients got 429s while they were recorded")
//	}

// These are the names of a recording's loads. Searches with different timeouts or allow_partial_search_results
// need different loads: recorded, recorded2 and so on. Under a limit by user or role, the searches of buckets
// that never got a 429 are split off as spared, spared2 and so on.
const (
	RecordedLoad = "recorded"
	SparedLoad   = "spared"
)

// IsRecording reports whether wlmsim up --record wrote f, with the searches as rows of CSV files (traces). It is
// false for a recording whose searches are steps.
func IsRecording(f *File) bool {
	if len(f.Load) == 0 {
		return false
	}
	first := &f.Load[0]
	replaysTrace := first.Trace != "" && first.Via.Word == ViaTrace
	return first.Name == RecordedLoad && replaysTrace && len(throttledCounts(f)) > 0
}

// RecordingHas429s reports whether the live nodes of a recording throttled any search.
func RecordingHas429s(f *File) bool {
	return slices.ContainsFunc(throttledCounts(f), func(count string) bool { return count != "0" })
}

// throttledSum matches the sum of the throttled searches of a recording's loads.
const throttledSum = `load\.` + RecordedLoad + `\.throttled(?: \+ load\.\w+\.throttled)*`

// throttledForm matches the two forms that the recorder writes, SUM == N and A <= SUM <= N, and captures N.
var throttledForm = regexp.MustCompile(`^(?:` + throttledSum + ` ==|\d+ <= ` + throttledSum + ` <=) (\d+)$`)

// throttledCounts returns N for each expectation that matches [throttledForm], which is the most throttled searches
// that the expectation allows. It also looks at the steps, because a recording that ended with searches in flight
// has its expectations there.
func throttledCounts(f *File) (counts []string) {
	var all []Expression
	for _, e := range f.Expect {
		all = append(all, e.Always)
	}
	for i := range f.Steps {
		all = append(all, f.Steps[i].Expect...)
	}

	for _, e := range all {
		if match := throttledForm.FindStringSubmatch(string(e)); match != nil {
			counts = append(counts, match[1])
		}
	}
	return counts
}

var recordedLoadName = regexp.MustCompile(`^(?:` + RecordedLoad + `|` + SparedLoad + `)\d*$`)

// IsRecordedLoad reports whether the recorder may give a load this name.
func IsRecordedLoad(name string) bool { return recordedLoadName.MatchString(name) }

// OriginOfSpared returns the name of the load from which a spared load was split off, or "" for any other load. If
// all searches of the original load were spared, the file has no load with the returned name.
func OriginOfSpared(load string) string {
	number, isSpared := strings.CutPrefix(load, SparedLoad)
	if !isSpared || !IsRecordedLoad(load) {
		return ""
	}
	return RecordedLoad + number
}
