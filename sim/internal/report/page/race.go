package page

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/report/replaycmd"
	"github.com/wlmsim/wlmsim/sim/result"
)

// maxShownSchedule is the length from which a schedule is too long for the table of outcomes.
const maxShownSchedule = 90

// raceView is the table of an exploration's outcomes, as race.js reads it.
type raceView struct {
	Coverage string    `json:"coverage"`
	Headings []string  `json:"headings"` // one for each of a row's Cells
	Rows     []raceRow `json:"rows"`     // the worst first
	// ShowsSchedules is true if all schedules are short enough for a column.
	ShowsSchedules bool   `json:"shows_schedules,omitempty"`
	Note           string `json:"note"`
}

// raceRow is an outcome, or the schedule of a check that no outcome shows.
type raceRow struct {
	Label    string   `json:"label"`
	Fails    bool     `json:"fails,omitempty"`
	Cells    []string `json:"cells"` // the observed values, and the number of schedules
	Schedule string   `json:"schedule"`
	// Repeat is the command that replays Schedule. It is "" if the exploration was not one of wlmsim explore.
	Repeat string `json:"repeat,omitempty"`

	rank raceRank
}

// raceRank orders the rows.
type raceRank int

const (
	rowOfTheTerminal raceRank = iota - 1 // The page opens on the failure that the terminal shows step by step.
	failingRow
	knownBugRow
	expectedFailureRow
	otherRow
)

func newRaceView(r *result.Result) *raceView {
	e := r.Exploration
	v := &raceView{Coverage: describeCoverage(e), Headings: raceHeadings(e), Rows: []raceRow{}}
	for _, o := range e.Outcomes {
		v.Rows = append(v.Rows, outcomeRow(r, &o))
	}
	ofChecks := checkRows(r, v.Rows, len(v.Headings))
	v.Rows = slices.Insert(v.Rows, 0, ofChecks...)
	first := report.FirstShownSchedule(r)
	if i := slices.IndexFunc(v.Rows, func(row raceRow) bool { return row.Fails && row.Schedule == first }); i >= 0 {
		v.Rows[i].rank = rowOfTheTerminal
	}
	slices.SortStableFunc(v.Rows, func(a, b raceRow) int { return cmp.Compare(a.rank, b.rank) })
	for i, row := range v.Rows {
		v.Rows[i].Repeat, _ = replaycmd.OfSchedule(r, row.Schedule) // The script falls back on the result's command.
	}
	v.ShowsSchedules = !slices.ContainsFunc(v.Rows, func(row raceRow) bool { return len([]rune(row.Schedule)) >= maxShownSchedule })

	v.Note = "Below is the shortest schedule for the selected row. Time runs downward, with one lane per thread and one row per step."
	if len(ofChecks) > 0 {
		v.Note += " A row of the table without values is one schedule that violates a check. It is also counted in the row of its outcome."
	}
	if len(ofChecks) > 0 || slices.ContainsFunc(r.Checks, isViolatedInvariant) {
		v.Note += " Only one schedule is marked for each violated invariant, so the schedules of other rows may violate it too."
	}
	return v
}

func describeCoverage(e *result.Exploration) string {
	text := "Coverage: " + e.Orders + "."
	var sets []string
	for _, actors := range e.Exchanged {
		sets = append(sets, strings.Join(actors, ", "))
	}
	if sets != nil {
		text += fmt.Sprintf(" %s were executed, exchanging %s.", english.Thousands(e.Executed), strings.Join(sets, "; "))
	}
	return text
}

// raceHeadings describes each observed value.
func raceHeadings(e *result.Exploration) (headings []string) {
	for _, described := range e.Observes {
		headings = append(headings, fmt.Sprint(described.Value))
	}
	return append(headings, "Schedules")
}

func outcomeRow(r *result.Result, o *result.Outcome) raceRow {
	var row raceRow
	switch {
	case o.Forbidden && o.Violating > 0:
		row = raceRow{Label: "forbidden, " + report.ViolationOf(o), Fails: true, Schedule: o.Schedule}
	case o.Forbidden:
		row = raceRow{Label: "forbidden", Fails: true, Schedule: o.Schedule}
	case o.Violating > 0: // The outcome's own schedule may be one that passes.
		row = raceRow{Label: report.ViolationOf(o), Fails: true, Schedule: o.ViolatingSchedule}
	default:
		row = rowOfSchedule(r, o.Schedule)
	}

	switch {
	case row.Fails:
	case o.Required:
		row.Label = strings.TrimPrefix(row.Label+", required", ", ")
	default:
		row.Label = cmp.Or(row.Label, "allowed")
	}
	for _, v := range o.Observed {
		row.Cells = append(row.Cells, fmt.Sprint(v.Value))
	}
	row.Cells = append(row.Cells, english.Thousands(o.Schedules))
	return row
}

// checkRows returns a row for the schedule of each failure and expected failure that none of the shown rows has.
func checkRows(r *result.Result, shown []raceRow, cells int) (rows []raceRow) {
	for _, c := range r.Checks {
		hasIt := func(row raceRow) bool { return row.Schedule == c.Schedule }
		isViolated := c.Verdict == check.Failed || c.Verdict == check.ExpectedFailure
		if !isViolated || c.Schedule == "" || slices.ContainsFunc(shown, hasIt) || slices.ContainsFunc(rows, hasIt) {
			continue
		}
		row := rowOfSchedule(r, c.Schedule)
		row.Cells = slices.Repeat([]string{outcome.Absent}, cells)
		rows = append(rows, row)
	}
	return rows
}

// rowOfSchedule returns a row without cells. Its label is for the worst check that has this schedule as its example,
// or "" if there is none.
func rowOfSchedule(r *result.Result, schedule string) raceRow {
	worst := raceRow{rank: otherRow}
	for _, c := range r.Checks {
		var row raceRow
		switch {
		case c.Schedule != schedule || schedule == "":
			continue
		case c.Verdict == check.Failed && c.FromScenario():
			row = raceRow{Label: report.Violates, Fails: true}
		case c.Verdict == check.Failed:
			row = raceRow{Label: "failed invariant", Fails: true}
		case c.Verdict != check.ExpectedFailure:
			continue
		case c.KnownBugs.Items() != nil:
			row = raceRow{Label: "known bug", rank: knownBugRow}
		default:
			row = raceRow{Label: "expected failure", rank: expectedFailureRow}
		}
		if row.rank < worst.rank {
			worst = row
		}
	}
	worst.Schedule = schedule
	return worst
}

func isViolatedInvariant(c result.Check) bool {
	return !c.FromScenario() && c.Schedule != "" && (c.Verdict == check.Failed || c.Verdict == check.ExpectedFailure)
}
