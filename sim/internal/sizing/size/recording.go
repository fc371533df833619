package size

import (
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// sparedLoads applies to a recording, which is a scenario that wlmsim up --record wrote. If a per-user or per-role
// limit throttled some users, the recorder moves the searches of the users or roles that never got a 429 from a
// load such as "recorded" into a second load such as "spared". A run can then expect that the second load is never
// throttled. sparedLoads maps the name of each original load to the name of its spared load.
//
// A goal on the original load must include the spared load, because a lower limit may throttle those users most.
// The loads are recognized only by their names and by having a trace, since users edit a recording's other keys.
func sparedLoads(f *scenario.File) map[string]string {
	if !hasTrace(f, scenario.RecordedLoad) {
		return nil
	}
	spared := map[string]string{}
	for _, l := range f.Load {
		if origin := scenario.OriginOfSpared(l.Name); origin != "" && l.Trace != "" {
			spared[origin] = l.Name
		}
	}
	return spared
}

// withinRecording returns the goal g, followed by any copies of it for other loads of a recording. It adds a note
// for the user on each further load that the goal covers.
//
// A recording has one load for each kind of client: "recorded", "recorded2" and so on. If it has spared loads
// ([sparedLoads]), the name "recorded" goes to a load that got 429s, which need not be the largest. So a goal on
// "recorded" is also applied to each load that has at least as many searches.
func (q *Question) withinRecording(g goal, names *knownNames) goals {
	all := goals{g}
	if g.load == scenario.RecordedLoad {
		for _, name := range loadsAsLargeAsRecorded(q.file) {
			// The error can be ignored: the goal was valid for the load "recorded", so it is valid for any load.
			same, _ := parseGoal(strings.Replace(g.text, scenario.RecordedLoad, name, 1), names)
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

// loadsAsLargeAsRecorded returns the names of a recording's other loads that have at least as many searches as the
// load "recorded". It returns nil if f has no spared loads ([sparedLoads]). The searches of a spared load are added
// to those of the load that it was split off from. If that load does not exist, the spared load counts as a load of
// its own.
func loadsAsLargeAsRecorded(f *scenario.File) (names []string) {
	spared := sparedLoads(f)
	if len(spared) == 0 {
		return nil
	}
	searches := func(name string) int { return len(f.Trace(name)) + len(f.Trace(spared[name])) }
	for _, l := range f.Load {
		isPart := hasTrace(f, scenario.OriginOfSpared(l.Name))
		isOtherClient := scenario.IsRecordedLoad(l.Name) && l.Name != scenario.RecordedLoad && !isPart
		if isOtherClient && searches(l.Name) >= searches(scenario.RecordedLoad) {
			names = append(names, l.Name)
		}
	}
	return names
}

func hasTrace(f *scenario.File, load string) bool {
	return slices.ContainsFunc(f.Load, func(l scenario.Load) bool { return l.Name == load && l.Trace != "" })
}

// recordingWarnings returns a warning if the clients got 429s while wlmsim up --record recorded them, because 429s
// change the traffic. A client that waits for each response sends more searches, since a 429 comes back at once. A
// client that backs off sends fewer. For example, a recording of five clients under a limit of 3 seemed to need a
// limit of 134.
func (e *explanation) recordingWarnings() (all sentences) {
	if e.q.recordedWith429s {
		all.add("Warning: 429s may have shaped the recorded traffic, so this answer can be far too high or too low; " +
			"record without a limit.")
	}
	return all
}
