package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Table is a table of searches for a page. Its cells come from the code that fills the terminal's tables, so that the
// two cannot disagree. A page has more room, so no column is dropped and no list is shortened.
type Table struct {
	Columns []Column `json:"columns"`
	// Rows has the text of each cell, which can have several lines. If a row is shorter than Columns, its last cell is
	// a remark that fills the remaining columns.
	Rows [][]string `json:"rows"`
}

// Column is a column of a [Table].
type Column struct {
	Heading string `json:"heading"`
	Kind    string `json:"kind,omitempty"` // [numberColumn], [nameColumn], or "" for text
}

// These are the kinds of a [Column].
const (
	numberColumn = "number"
	nameColumn   = "name"
)

// LoadTable returns the table of a run's loads, and of the groups that received no search. It returns nil for a run
// without loads.
func LoadTable(r *result.Result) *Table {
	if len(loadNames(r)) == 0 {
		return nil
	}
	runs := []*result.Result{r}
	t, cells := tableOfSearches(r, Column{"Load", nameColumn}, Column{Heading: "Via"}, Column{Heading: "Group and limit"})
	for i, name := range loadNames(r) {
		via := absent
		if len(r.LoadDetails) > 0 {
			via = cmp.Or(strings.Join(r.LoadDetails[i].Coordinators, ", "), absent)
		}
		lead := []string{name, via, strings.Join(metTexts(name, runs), "\n")}
		t.Rows = append(t.Rows, append(lead, cells(r.Loads[name])...))
	}
	for _, g := range r.IdleGroups {
		t.Rows = append(t.Rows, []string{"", "", g.Description, noSearches})
	}
	return t
}

// TimelineTable returns the table of how each load's searches ended in each period of a run. It returns nil if nothing
// changed during the run.
func TimelineTable(r *result.Result) *Table {
	if !hasTimelineTable(r) {
		return nil
	}
	periods := shownPeriods(r)
	t, cells := tableOfSearches(r, Column{"Period", numberColumn}, Column{Heading: "Faults and changes"}, Column{"Load", nameColumn})
	for i, period := range periods {
		lead := []string{periodLabel(periods, i), period.Description}
		if len(period.Loads) == 0 {
			t.Rows = append(t.Rows, append(lead, describeIdle(&period)))
		}
		for _, name := range loadNames(r) {
			if s, sent := period.Loads[name]; sent {
				t.Rows = append(t.Rows, slices.Concat(lead, []string{name}, cells(s)))
				lead = []string{"", ""}
			}
		}
	}
	return t
}

// tableOfSearches returns a table without rows, which has the leading columns and then those for the searches of a
// run's loads. cells fills the latter.
func tableOfSearches(r *result.Result, leading ...Column) (t *Table, cells func(...result.Searches) []string) {
	t = &Table{Columns: leading}
	rows := searchesByLoad([]*result.Result{r})
	all := slices.Concat(rows...)
	shown := columnsFor(rows...)
	if !slices.Contains(shown.headings(), "max") {
		// After the columns of waits, this one would seem to be the longest wait.
		shown = slices.Insert(shown, slices.Index(shown.headings(), "p95")+1, latencyColumn(latencyNamed("max")))
	}
	for _, heading := range shown.headings() {
		if heading == "%" {
			heading = outcome.Metrics.Throttled.Label + " %"
		}
		t.Columns = append(t.Columns, Column{asHeading(heading), numberColumn})
	}

	for _, causes := range []searchColumn{
		{title429s, func(runs ...result.Searches) string { return list429s(outcome.Of(runs...)) }},
		{titleErrors, listErrors},
	} {
		if causes.cell(all...) != "" {
			shown, t.Columns = append(shown, causes), append(t.Columns, Column{Heading: causes.heading})
		}
	}
	return t, shown.cells
}

// CountTable returns a table with a row for each name, for a page that redraws it. Its columns do not come and go with
// their counts. what is the heading of the names. Only clients know who has given up, so that column is optional.
func CountTable(what string, names []string, counts []outcome.Counts, withGaveUp bool) *Table {
	m := &outcome.Metrics
	always := append(partsOfServed(), m.Served, m.Throttled, m.Rejected, m.Errors, m.InFlight)
	if withGaveUp {
		always = append(always, m.GaveUp)
	}
	metrics := shownMetrics(outcome.Counts{}, always...)

	t := &Table{Columns: []Column{{what, nameColumn}}, Rows: [][]string{}}
	for _, metric := range metrics {
		t.Columns = append(t.Columns, Column{asHeading(metric.Label), numberColumn})
	}
	for i, name := range names {
		row := []string{name}
		for _, metric := range metrics {
			row = append(row, english.Thousands(metric.Of(counts[i])))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// asHeading capitalizes a label, unless it is a percentile such as p95.
func asHeading(label string) string {
	if strings.HasPrefix(label, "p9") {
		return label
	}
	return strings.ToUpper(label[:1]) + label[1:]
}

func latencyNamed(name string) outcome.Latency {
	all := outcome.Latencies()
	return all[slices.IndexFunc(all, func(l outcome.Latency) bool { return l.Name == name })]
}
