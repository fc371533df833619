package size

import (
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/recordformat"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// sparedLoads returns the names of a recording's spared loads, by the name of the load that each was split off from.
//
// The recorder splits off the users who got no 429, so that a run can expect that of them. But a lower limit may
// throttle them most, so a goal on the original load includes them. Only names and traces identify the loads,
// since users edit a recording's expectations and clients.
func sparedLoads(f *scenario.File) map[string]string {
	if !hasTrace(f, recordformat.Load) {
		return nil
	}
	spared := map[string]string{}
	for _, l := range f.Load {
		if origin := recordformat.OriginOf(l.Name); origin != "" && l.Trace != "" {
			spared[origin] = l.Name
		}
	}
	return spared
}

// withinRecording returns the goals that a goal stands for, beginning with itself, and notes what they include.
//
// If a recording has spared loads, its load "recorded" is one with 429s, and not always the largest. A goal on it
// therefore also applies to each load that could have had this name otherwise.
func (q *Question) withinRecording(g goal, names *knownNames) goals {
	all := goals{g}
	if g.load == recordformat.Load {
		for _, name := range loadsAsLargeAsRecorded(q.file) {
			// The text is valid for any load, since it is for "recorded".
			same, _ := parseGoal(strings.Replace(g.text, recordformat.Load, name, 1), names)
			all = append(all, same)
			q.recordingNotes.add("A goal on load %q also applies to load %q, which has at least as many searches.", g.load, name)
		}
	}
	for _, one := range all {
		if one.spared != "" {
			q.recordingNotes.add("A goal on load %q includes load %q.", one.load, one.spared)
		}
	}
	return all
}

// loadsAsLargeAsRecorded returns the other loads that have at least as many searches as "recorded", if f has spared
// loads. A spared load counts toward the load that it was split off from, or by itself if that does not exist.
func loadsAsLargeAsRecorded(f *scenario.File) (names []string) {
	spared := sparedLoads(f)
	if len(spared) == 0 {
		return nil
	}
	searches := func(name string) int { return len(f.Trace(name)) + len(f.Trace(spared[name])) }
	for _, l := range f.Load {
		isPart := hasTrace(f, recordformat.OriginOf(l.Name))
		isOtherClient := recordformat.IsLoadName(l.Name) && l.Name != recordformat.Load && !isPart
		if isOtherClient && searches(l.Name) >= searches(recordformat.Load) {
			names = append(names, l.Name)
		}
	}
	return names
}

func hasTrace(f *scenario.File, load string) bool {
	return slices.ContainsFunc(f.Load, func(l scenario.Load) bool { return l.Name == load && l.Trace != "" })
}

// recordingWarnings warns of a recording whose clients got 429s. A client that waits for each response then sends
// more, and one that backs off sends less. Five clients under a limit of 3 have seemed to need a limit of 134.
func (e *explanation) recordingWarnings() (all sentences) {
	if e.q.recordedWith429s {
		all.add("Warning: 429s may have shaped the recorded traffic, so this answer can be far too high or too low; " +
			"record without a limit.")
	}
	return all
}
