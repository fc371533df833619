package diff

import (
	"maps"
	"slices"
	"strconv"

	"github.com/wlmsim/wlmsim/internal/groupstats"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

// metrics returns a row for each search metric that differs. The totals of all searches come first, and then the
// metrics of each load. The totals are left out if a single load has sent all searches. migrated means that a
// result was converted from format 1, which has no loads, so only the totals are compared.
func (p *pair) metrics(migrated bool) (rows [][]string) {
	var loads []string
	if !migrated {
		loads = slices.AppendSeq(slices.Collect(maps.Keys(p.a.Loads)), maps.Keys(p.b.Loads))
		slices.Sort(loads)
		loads = slices.Compact(loads)
	}
	isOnlyLoad := func(r storedResult) bool { return len(loads) == 1 && r.Loads[loads[0]].Sent == r.Searches.Sent }
	if !isOnlyLoad(p.a) || !isOnlyLoad(p.b) {
		rows = p.metricsOf("searches ", func(r *result.Result) result.Searches { return r.Searches })
	}
	for _, name := range loads {
		ofLoad := func(r *result.Result) result.Searches { return r.Loads[name] }
		rows = append(rows, p.metricsOf("load "+name+": ", ofLoad)...)
	}
	return rows
}

// metricsOf returns a row for each metric that differs. The function of selects which searches of a result count,
// such as those of one load. A metric is left out if one result has not recorded it, and the other has nothing to
// show (see [outcome.IsBlank]).
func (p *pair) metricsOf(prefix string, of func(*result.Result) result.Searches) (rows [][]string) {
	inA, inB := of(p.a.Result), of(p.b.Result)
	for _, metric := range outcome.Compared(milliseconds) {
		a, b := metric.Cell(of, p.a.Result), metric.Cell(of, p.b.Result)
		if metric.IsWaitTime() && hasOnlyQueuedWaits(inA) && inB.WaitAttempts > 0 {
			a = outcome.Unknown
		}
		if metric.IsWaitTime() && hasOnlyQueuedWaits(inB) && inA.WaitAttempts > 0 {
			b = outcome.Unknown
		}
		r := row(prefix+metric.Label, a, b)
		if a != b && (isKnown(r) || !slices.ContainsFunc(r[1:], outcome.IsBlank)) {
			rows = append(rows, r)
		}
	}
	return rows
}

// hasOnlyQueuedWaits reports whether the statistics of waits leave out the attempts that did not wait, as those of
// 0.22.0 do. They cannot be converted, and so are comparable only with each other.
func hasOnlyQueuedWaits(s result.Searches) bool { return s.Wait != nil && s.WaitAttempts == 0 }

// isKnown reports whether both results have recorded a row's value. Otherwise the row does not prove that they
// differ.
func isKnown(row []string) bool { return !slices.Contains(row[1:], outcome.Unknown) }

// milliseconds formats a time to four significant digits. From one second on, it uses whole milliseconds instead.
func milliseconds(ms float64) string {
	if ms >= 1000 {
		return strconv.FormatFloat(ms, 'f', 0, 64) + " ms"
	}
	return strconv.FormatFloat(ms, 'g', 4, 64) + " ms"
}

// counters returns the counters of each group, as the reports name them.
func counters(r storedResult) map[string]string {
	all := map[string]string{}
	for name, group := range r.Groups {
		for _, counter := range groupstats.Of(group) {
			if !counter.Absent {
				all[name+"."+counter.Name] = strconv.FormatUint(counter.Value, 10)
			}
		}
	}
	return all
}
