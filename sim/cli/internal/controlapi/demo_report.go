package controlapi

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// demoReport says what the latest demonstration has found, for every tab of the live page. Its three texts form one
// paragraph, in which Finding is emphasized. They are "" if there is nothing to report.
type demoReport struct {
	// Version grows with each report, so that a page can ignore a status that arrives late.
	Version int    `json:"version"`
	Before  string `json:"before,omitempty"`
	Finding string `json:"finding,omitempty"`
	After   string `json:"after,omitempty"`
	// Commands has the name and the body of each command with which a user could do the same.
	Commands [][2]any `json:"commands,omitempty"`

	holdID string // the fault that keeps Finding true, or ""
}

// demoReports has the current report of a [demo]. Only the request that has the demo's turn may publish one, but any
// may read it.
type demoReports struct{ latest atomic.Pointer[demoReport] }

func (d *demoReports) current() demoReport {
	if r := d.latest.Load(); r != nil {
		return *r
	}
	return demoReport{}
}

func (d *demoReports) publish(r demoReport) {
	r.Version = d.current().Version + 1
	d.latest.Store(&r)
}

// given returns the report as it stands with this status. The user can end the lag without a release, by healing the
// hold or killing its node.
func (r demoReport) given(s *control.Status) demoReport {
	if r.holdID != "" && !slices.ContainsFunc(s.Faults, func(f *control.Fault) bool { return f.ID == r.holdID }) {
		r.Finding, r.After = "The lag has ended", ", because the node is no longer held. Release deletes the demonstration's groups."
	}
	return r
}

// reportOf describes a demonstration whose node is held by the fault holdID.
func reportOf(shown *demoResult, asFirstLimit bool, holdID string) demoReport {
	r := demoReport{Before: fmt.Sprintf("%s on %s: %v.", demoGroup, shown.node, shown.burst.Searches), Commands: shown.commands, holdID: holdID}
	switch {
	case shown.onDefault > 0:
		r.Finding = "Counted for the wrong group"
		r.After = fmt.Sprintf(": it has no counters yet, so %d of the 429s landed on %s.", shown.onDefault, cluster.DefaultGroupID)
	case shown.burst.Throttled > 0:
		r.Finding = "Throttled before its counters exist"
		r.After = ": the group's total_throttled will never include these searches. Release shows that count."
	case asFirstLimit:
		r.Finding, r.After = "The limit is not enforced", ": the throttle is off until a listener learns that some group has a limit."
	default:
		r.Finding, r.After = "The limit is not enforced", "."
	}
	return r
}

// describeCount says what a demonstration's node has counted for its group after the lag.
func describeCount(shown *demoResult, totalThrottled uint64) string {
	return fmt.Sprintf(" After the lag, %s had a total_throttled of %d for %s. The %d searches that it throttled during the lag are not in that count.",
		shown.node, totalThrottled, demoGroup, shown.burst.Throttled)
}

// describeMisplaced names the nodes that have counted 429s for the default group, or returns "" if none has.
func describeMisplaced(s *control.Status) string {
	var counts []string
	for _, n := range s.Nodes {
		if n.Report != nil && n.DefaultThrottled != nil && *n.DefaultThrottled > 0 {
			counts = append(counts, fmt.Sprintf("%d on %s", *n.DefaultThrottled, n.Name))
		}
	}
	if counts == nil {
		return ""
	}
	return fmt.Sprintf(" The 429s stay on %s: %s.", cluster.DefaultGroupID, strings.Join(counts, ", "))
}
