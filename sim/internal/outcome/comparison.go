package outcome

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	// Absent is the text of a table's cell for a value that does not exist, such as the latency if no search was
	// served.
	Absent = "-"
	// Unknown is the text of a table's cell for a value that was not measured. Either an earlier release, which did
	// not record it, has stored the result, or real nodes do not report it.
	Unknown = "unknown"
)

// SlowestError is the name of the row for [result.Searches.SlowestErrorMS].
const SlowestError = "slowest_error"

// Row is a row of a table that compares searches.
type Row struct {
	Name  string // as in [result.Result.Unknown]
	Label string
	// Of formats the row's value for the searches of one or more runs. It sums counts over the runs, and shows
	// times as a range.
	Of func(runs ...result.Searches) string
}

// Compared returns the rows of a comparison of runs, in order: all counts, causes, latencies and waits.
func Compared(formatTime func(ms float64) string) (rows []Row) {
	count := func(prefix string, m Metric) {
		rows = append(rows, Row{m.Name, prefix + m.Label, func(runs ...result.Searches) string {
			return strconv.Itoa(m.Of(Of(runs...)))
		}})
	}

	for _, m := range AllColumns() {
		count("", m)
		if m.Name == Metrics.Throttled.Name {
			rows = append(rows, Row{m.Name, m.Label + " %", ThrottledPercent})
		}
	}
	for _, m := range Causes() {
		count("429s, ", m)
	}
	for _, m := range ErrorCauses() {
		count("errors, ", m)
	}

	for _, l := range Latencies() {
		rows = append(rows, Row{l.Name, l.Name, func(runs ...result.Searches) string { return l.Range(runs, formatTime) }})
	}
	rows = append(rows, WaitRows(formatTime)...)
	return append(rows, Row{SlowestError, "slowest error", func(runs ...result.Searches) string {
		var times []float64
		for _, s := range runs {
			if s.SlowestErrorMS > 0 {
				times = append(times, s.SlowestErrorMS)
			}
		}
		return timeRange(times, formatTime)
	}})
}

// These are the names of the [WaitRows] that a table of searches has too.
const (
	Queued  = "queued"
	P95Wait = "p95" + waitSuffix

	waitSuffix = "_wait"
)

// IsWaitTime reports whether the row is a statistic of [result.Searches.Wait].
func (row Row) IsWaitTime() bool { return strings.HasSuffix(row.Name, waitSuffix) }

// WaitRows returns the rows about waits in a request queue: the row [Queued], and then the statistics.
func WaitRows(formatTime func(ms float64) string) []Row {
	rows := []Row{{Queued, "queued", func(runs ...result.Searches) string { return strconv.Itoa(result.Together(runs).Queued) }}}
	for _, l := range Latencies() {
		rows = append(rows, Row{l.Name + waitSuffix, l.Name + " wait", func(runs ...result.Searches) string {
			if !slices.ContainsFunc(runs, func(s result.Searches) bool { return s.Wait != nil }) {
				return Absent
			}
			waitsOrZeros := func(s *result.Searches) *result.LatencyMS { return cmp.Or(s.Wait, &result.LatencyMS{}) }
			return l.rangeOf(runs, waitsOrZeros, formatTime)
		}})
	}
	return rows
}

// isAboutWaits reports whether the row is one of the [WaitRows].
func (row Row) isAboutWaits() bool {
	return slices.ContainsFunc(WaitRows(nil), func(other Row) bool { return other.Name == row.Name })
}

// Cell returns the row's value for some runs. The function of selects the searches of a run, such as those of one
// load. Cell returns [Unknown] if any of the runs has not recorded the value.
func (row Row) Cell(of func(*result.Result) result.Searches, runs ...*result.Result) string {
	var each []result.Searches
	for _, r := range runs {
		if slices.Contains(r.Unknown, row.Name) || (r.IsReal() && row.isAboutWaits()) {
			return Unknown
		}
		each = append(each, of(r))
	}
	return row.Of(each...)
}

// IsBlank reports whether a cell is "0", "0%" or [Absent], and so has nothing to show.
func IsBlank(cell string) bool { return cell == "0" || cell == "0%" || cell == Absent }

// ThrottledPercent formats the throttled percentage of the searches of some runs.
func ThrottledPercent(runs ...result.Searches) string { return Metrics.Throttled.Percent(Of(runs...)) }

// Percent formats the metric as a percentage of the searches sent. It returns [Absent] if there are none.
func (m Metric) Percent(c Counts) string {
	if Metrics.Sent.Of(c) == 0 {
		return Absent
	}
	share := m.Share(c)
	if share > 0.99 && share < 1 { // Rounding to 100% would wrongly suggest that the metric has every search.
		return ">99%"
	}
	return result.Percent(share)
}

// Range formats the range of the statistic over several runs, as in "20 ms to 25 ms". If all runs agree,
// it returns a single value.
func (l Latency) Range(runs []result.Searches, format func(ms float64) string) string {
	return l.rangeOf(runs, func(s *result.Searches) *result.LatencyMS { return s.Latency }, format)
}

func (l Latency) rangeOf(runs []result.Searches, summaryOf func(*result.Searches) *result.LatencyMS, format func(ms float64) string) string {
	var times []float64
	for i := range runs {
		if summary := summaryOf(&runs[i]); summary != nil {
			times = append(times, l.Of(summary))
		}
	}
	return timeRange(times, format)
}

func timeRange(times []float64, format func(ms float64) string) string {
	if len(times) == 0 {
		return Absent
	}
	low, high := format(slices.Min(times)), format(slices.Max(times))
	if low == high {
		return low
	}
	return low + " to " + high
}
