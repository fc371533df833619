package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// maxTimelineRows is the longest timeline that has a row for each load in each period. A longer
// timeline sums the loads of a period in one row, unless the report is verbose.
const maxTimelineRows = 72

// shownPeriods returns the periods into which a report divides a run's timeline: ShownPeriods if the result has
// them, and otherwise Periods.
func shownPeriods(r *result.Result) []result.Period {
	switch {
	case r.Timeline == nil:
		return nil
	case r.Timeline.ShownPeriods != nil:
		return r.Timeline.ShownPeriods
	}
	return r.Timeline.Periods
}

// periodLabel returns the start and end of a period like durations in a scenario file, as in "10s..43s".
// They have about three significant digits, or more if the period would otherwise be empty.
func periodLabel(periods []result.Period, i int) string {
	return boundary(periods, i) + ".." + boundary(periods, i+1)
}

// boundary formats the time at which period i starts, or at which the last one ends.
func boundary(periods []result.Period, i int) string {
	at := func(i int) time.Duration {
		if i == len(periods) {
			return time.Duration(periods[i-1].To * 1e9)
		}
		return time.Duration(periods[i].From * 1e9)
	}
	unit := time.Millisecond
	for at(i) >= 1000*unit && unit < time.Second {
		unit *= 10
	}
	if at(i).Round(time.Second) >= time.Minute {
		// From a minute on, round to whole seconds. A time such as 1m5s is long enough without a fraction.
		unit = time.Second
	}
	for _, neighbor := range []int{i - 1, i + 1} {
		for neighbor >= 0 && neighbor <= len(periods) && unit > time.Millisecond && (at(i)-at(neighbor)).Abs() < 2*unit {
			unit /= 10
		}
	}
	return scenario.Duration(at(i).Round(unit)).String()
}

// timelineRow has the searches that one load, or all loads together, sent in a period.
type timelineRow struct {
	period   int
	load     string
	searches result.Searches
}

// hasTimelineTable reports whether anything changed during a run with loads. Otherwise its only period would repeat the
// table of loads.
func hasTimelineTable(r *result.Result) bool {
	periods := shownPeriods(r)
	return len(periods) > 1 || (len(periods) == 1 && len(r.Timeline.Changes) > 0)
}

// describeIdle returns the remark for a period in which no search was sent.
func describeIdle(period *result.Period) string {
	if period.InFlight > 0 {
		return fmt.Sprintf("no new searches, %s still in flight", english.Count(period.InFlight, "search"))
	}
	return noSearches
}

// timeline writes a table of how searches ended in each period of a run, if the run has one.
func (p *printer) timeline(r *result.Result) {
	if !hasTimelineTable(r) {
		return
	}

	periods := shownPeriods(r)
	p.timelineTable(r, periods)
	if r.Verdict == check.Passed && !p.Verbose {
		p.explain(aboutRunHelp)
	} else {
		p.explain(aboutTimeline)
		if slices.ContainsFunc(periods, func(period result.Period) bool { return strings.Contains(period.Brief, " ...") }) {
			p.explain(aboutShortened)
		}
	}
	var changes []string
	for _, c := range r.Timeline.Changes {
		changes = append(changes, c.Description)
	}
	p.explainNamedSteps(changes)
}

func (p *printer) timelineTable(r *result.Result, periods []result.Period) {
	rows := p.timelineRows(r)
	var leads []string
	var searches [][]result.Searches
	labelWidth := 0
	for i := range periods {
		labelWidth = max(labelWidth, len(periodLabel(periods, i)))
	}
	for _, row := range rows {
		label := columns.Pad(periodLabel(periods, row.period), labelWidth)
		leads = append(leads, strings.TrimSpace(label+"  "+row.load))
		searches = append(searches, []result.Searches{row.searches})
	}

	shown := p.columnsThatFit(leads, searches)
	causes := variedCauses(outcome.Of(slices.Concat(searches...)...))
	if causes == nil {
		p.describedTable(timelineCells(periods, rows, shown, nil), 1)
		return
	}

	column := searchColumn{"causes", func(runs ...result.Searches) string {
		counts := outcome.Of(runs...)
		return counts.List(counts.NonZero(causes))
	}}
	cells := timelineCells(periods, rows, append(shown, column), nil)
	if !p.fits(cells) {
		cells = timelineCells(periods, rows, shown, causes)
	}
	p.describedTable(cells, 1)
}

// variedCauses returns the causes of 429s and of errors that the timeline counts separately. It leaves out the causes
// of 429s if there is only one, because the text below the table of loads already names that cause. The same goes for
// the causes of errors.
func variedCauses(total outcome.Counts) (varied []outcome.Metric) {
	for _, all := range [][]outcome.Metric{outcome.Causes(), outcome.ErrorCauses()} {
		if causes := total.NonZero(all); len(causes) > 1 {
			varied = append(varied, causes...)
		}
	}
	return varied
}

// timelineRows returns at least one row for each period. The rows name no load if the run has only one.
func (p *printer) timelineRows(r *result.Result) (rows []timelineRow) {
	needed := 0
	for _, period := range shownPeriods(r) {
		needed += max(1, len(period.Loads))
	}
	for i, period := range shownPeriods(r) {
		switch {
		case period.Searches.Sent == 0 || len(r.Loads) == 1:
			rows = append(rows, timelineRow{i, "", period.Searches})
		case needed > maxTimelineRows && len(period.Loads) > 1 && !p.Verbose:
			rows = append(rows, timelineRow{i, english.Count(len(period.Loads), "load"), period.Searches})
		default:
			for _, name := range loadNames(r) {
				if s, sent := period.Loads[name]; sent {
					rows = append(rows, timelineRow{i, clean(name), s})
				}
			}
		}
	}
	return rows
}

// timelineCells returns the cells of the timeline table, beginning with its headings. If a period has 429s or
// errors with any of the given causes, their counts are appended to its description. A period without searches gets
// a remark that says so.
func timelineCells(periods []result.Period, rows []timelineRow, shown searchColumns, causes []outcome.Metric) [][]string {
	cells := [][]string{slices.Concat([]string{"period", "changes", "load"}, shown.headings())}
	for i, row := range rows {
		period := &periods[row.period]
		lead := []string{periodLabel(periods, row.period), clean(cmp.Or(period.Brief, period.Description)), row.load}
		if counts := outcome.Of(period.Searches); len(counts.NonZero(causes)) > 0 {
			lead[1] += " (causes: " + counts.List(counts.NonZero(causes)) + ")"
		}
		switch {
		case i > 0 && rows[i-1].period == row.period:
			cells = append(cells, slices.Concat([]string{"", "", row.load}, shown.cells(row.searches)))
		case row.searches.Sent > 0:
			cells = append(cells, append(lead, shown.cells(row.searches)...))
		default:
			cells = append(cells, []string{lead[0], lead[1] + " (" + describeIdle(period) + ")", ""})
		}
	}
	if !slices.ContainsFunc(rows, func(row timelineRow) bool { return row.load != "" }) {
		return withoutColumn(cells, 2)
	}
	return cells
}
