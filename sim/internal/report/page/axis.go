package page

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/report/page/timeline"
	"github.com/wlmsim/wlmsim/sim/result"
)

// maxLoadStarts is the number of marks for the starts of loads, and maxStartNames the number of loads that one of them
// names.
const (
	maxLoadStarts = maxSingleMarks / 2
	maxStartNames = 4
)

// axis is the time axis that all charts of a run share. It is the clock of the scenario file, in seconds.
type axis struct {
	End      float64 `json:"end"`
	Marks    []mark  `json:"marks,omitempty"`
	Unfolded int     `json:"unfolded"`           // how many marks the list shows before its fold
	Omission string  `json:"omission,omitempty"` // a sentence about the changes that have no mark
}

// axisOf returns the axis of a run. run is its timeline, and may be nil.
func axisOf(r *result.Result, run *timeline.Run) *axis {
	a, t := &axis{}, r.Timeline
	if run != nil {
		a.End, a.Marks = run.End.Seconds(), marksOf(run.Faults, true)
	}
	if t != nil {
		a.Marks = marksOf(t.Changes, t.MoreChanges == 0)
	}
	if t != nil && len(t.Periods) > 0 {
		a.End = t.Periods[len(t.Periods)-1].To
	}
	if t != nil && t.MoreChanges > 0 {
		a.Omission = fmt.Sprintf("The charts omit %s of faults or changes.", english.CountWithCommas(t.MoreChanges, "further occurrence"))
	}

	starts := loadStarts(r)
	a.Marks, a.Unfolded = append(a.Marks, starts...), maxSingleMarks+len(starts) // The starts of loads displace no fault.
	slices.SortStableFunc(a.Marks, func(x, y mark) int { return cmp.Compare(x.From, y.From) })
	for i, m := range a.Marks {
		a.Marks[i].When, a.End = when(m.Change), max(a.End, m.To)
	}
	a.End = max(a.End, 0.001)
	return a
}

// loadStarts returns marks for the loads that start after time 0. Loads that start together share one. If there are
// too many, it keeps those of the loads that sent the most searches.
func loadStarts(r *result.Result) (marks []mark) {
	late := slices.DeleteFunc(slices.Clone(r.LoadDetails), func(l result.LoadDetail) bool { return l.From == 0 })
	slices.SortStableFunc(late, func(a, b result.LoadDetail) int { return cmp.Compare(r.Loads[b.Name].Sent, r.Loads[a.Name].Sent) })
	var times []float64
	names := map[float64][]string{}
	for _, l := range late {
		if names[l.From] == nil {
			times = append(times, l.From)
		}
		names[l.From] = append(names[l.From], "load "+strconv.Quote(l.Name))
	}

	for _, at := range times[:min(len(times), maxLoadStarts)] {
		description := strings.Join(names[at], ", ") + " start"
		if n := len(names[at]); n == 1 {
			description += "s"
		} else if n > maxStartNames {
			description = english.CountWithCommas(n, "load") + " start"
		}
		marks = append(marks, mark{From: at, To: at, Description: description})
	}
	return marks
}

func when(c result.Change) string {
	text := func(seconds float64) string {
		return strconv.FormatFloat(math.Round(100*seconds)/100, 'f', -1, 64) + " s"
	}
	switch {
	case c.To > c.From:
		return "from " + text(c.From) + " to " + text(c.To)
	case c.PendingUntil > 0:
		return "sent at " + text(c.From) + ", pending until " + text(c.PendingUntil)
	}
	return "at " + text(c.From)
}
