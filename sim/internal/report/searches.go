package report

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

// searchColumn is one column in a table of searches, such as "served". Its function cell formats the
// column's value for the searches of one run, or of several runs combined.
type searchColumn struct {
	heading string
	cell    func(runs ...result.Searches) string
}

type searchColumns []searchColumn

// ofWhich begins the heading of a column that counts some of the served searches again, as in "of which partial".
// It shows the reader that this column is not part of the sum of the other columns.
const ofWhich = "of which "

// columnsFor returns the columns for a table of searches: a count for each outcome that occurs, the percentage
// throttled, the latencies, and any waits. Each element of rows has the searches of one table row, with one item for each run.
func columnsFor(rows ...[]result.Searches) (all searchColumns) {
	m := &outcome.Metrics
	searches := slices.Concat(rows...)
	total := outcome.Of(searches...)
	for _, metric := range shownMetrics(total, m.Sent, m.Served) {
		all = append(all, countColumn(metric))
		if metric.Name == m.Throttled.Name {
			all = append(all, searchColumn{"%", outcome.ThrottledPercent})
		}
	}
	for _, l := range outcome.TableLatencies(searches) {
		all = append(all, latencyColumn(l))
	}
	for _, row := range outcome.WaitRows(latencyText) {
		if (row.Name == outcome.Queued || row.Name == outcome.P95Wait) && !outcome.IsBlank(row.Of(searches...)) {
			all = append(all, searchColumn{row.Label, row.Of})
		}
	}
	return all
}

// shownMetrics returns the counts that a view of some searches shows, in order: those in always, and the others unless
// they are 0. The counts that repeat some of the served searches follow "served", and their labels say so.
func shownMetrics(total outcome.Counts, always ...outcome.Metric) (shown []outcome.Metric) {
	m := &outcome.Metrics
	for _, metric := range outcome.AllColumns() {
		if !metric.In(partsOfServed()) {
			shown = append(shown, metric)
		}
		if metric.Name == m.Served.Name {
			for _, part := range partsOfServed() {
				part.Label = ofWhich + part.Label
				shown = append(shown, part)
			}
		}
	}
	return slices.DeleteFunc(shown, func(metric outcome.Metric) bool { return metric.Of(total) == 0 && !metric.In(always) })
}

func partsOfServed() []outcome.Metric {
	return []outcome.Metric{outcome.Metrics.Partial, outcome.Metrics.TimedOut}
}

// columnsThatFit is like [columnsFor], but narrows a table that is too wide. leads has the first cell of each row.
// It first shortens headings such as "of which partial" to "(partial)". It then drops up to four columns that add
// little to the others, such as the median, until the table fits. The table may still be too wide after that.
func (p *printer) columnsThatFit(leads []string, rows [][]result.Searches) searchColumns {
	shown := columnsFor(rows...)
	fits := func() bool {
		cells := [][]string{append([]string{"period"}, shown.headings()...)}
		for i, runs := range rows {
			cells = append(cells, append([]string{leads[i]}, shown.cells(runs...)...))
		}
		return p.fits(cells)
	}
	if fits() {
		return shown
	}
	for i, c := range shown {
		if label, isPart := strings.CutPrefix(c.heading, ofWhich); isPart {
			shown[i].heading = "(" + label + ")"
		}
	}
	for _, dispensable := range []string{"median", "%", "sent", outcome.Metrics.Retried429.Label} {
		if fits() {
			break
		}
		shown = slices.DeleteFunc(shown, func(c searchColumn) bool { return c.heading == dispensable })
	}
	return shown
}

func countColumn(m outcome.Metric) searchColumn {
	return searchColumn{m.Label, func(runs ...result.Searches) string {
		return strconv.Itoa(m.Of(outcome.Of(runs...)))
	}}
}

func latencyColumn(l outcome.Latency) searchColumn {
	return searchColumn{l.Name, func(runs ...result.Searches) string { return l.Range(runs, latencyText) }}
}

func (all searchColumns) headings() (row []string) {
	for _, c := range all {
		row = append(row, c.heading)
	}
	return row
}

func (all searchColumns) cells(runs ...result.Searches) (row []string) {
	for _, c := range all {
		row = append(row, c.cell(runs...))
	}
	return row
}

// latencyText formats a latency with at most three significant digits. From 100 seconds on, it gives whole seconds.
func latencyText(ms float64) string {
	switch {
	case ms < 99.95:
		return strings.TrimSuffix(fmt.Sprintf("%.1f", ms), ".0") + " ms"
	case ms < 999.5:
		return fmt.Sprintf("%.0f ms", ms)
	case ms < 9995:
		return fmt.Sprintf("%.2f s", ms/1000)
	case ms < 99950:
		return fmt.Sprintf("%.1f s", ms/1000)
	}
	return fmt.Sprintf("%.0f s", ms/1000)
}

// jsonLatencyText formats a latency for the JSON array "differences".
func jsonLatencyText(ms float64) string {
	if ms < 1000 {
		return strings.TrimSuffix(fmt.Sprintf("%.1f", ms), ".0") + " ms"
	}
	return fmt.Sprintf("%.2f s", ms/1000)
}

// searches summarizes a run's searches for its headline, as in "12 searches, 9 throttled". It gives
// the total, and every count other than "served" that is not 0.
func searches(s result.Searches) string {
	c := outcome.Of(s)
	text := english.Count(s.Sent, "search")
	troubled := slices.DeleteFunc(c.NonZero(outcome.AllColumns()), func(m outcome.Metric) bool {
		return m.In([]outcome.Metric{outcome.Metrics.Sent, outcome.Metrics.Served, outcome.Metrics.Retried429})
	})
	if len(troubled) > 0 {
		text += ", " + c.List(troubled)
	}
	if s.Queued > 0 {
		text += fmt.Sprintf(", %d queued", s.Queued)
	}
	if c.Retried429 > 0 { // The column's label starts with "429", and "6 429" would read as one number.
		text += ", " + english.Count(c.Retried429, "backoff") + " after a 429"
	}
	return text
}
