package searchlog

import (
	"maps"
	"regexp"
	"slices"
	"time"
)

// aggregateName matches the name of a column that sums up many searches, as a word
// of its own or in camel case.
var aggregateName = regexp.MustCompile(
	`(?i:(^|[^a-z])(rate|count|sum|avg|average|mean|p\d\d|qps|rps|per)([^a-z]|$))|` +
		`[a-z](Rate|Count|Sum|Avg|Average|Per)`)

// looksLikeMetrics reports whether the records of plain CSV or JSON are samples of a time series, which would
// otherwise pass for a log with very few searches. Samples come at regular intervals, with the same number of
// records each time. The searches of a scheduled job can look the same, so one of two further signs is required.
// Either the times are whole seconds and a field is named like an aggregate (see [aggregateName]), or the interval
// is at least 10 s and there are no users.
func (r *reader) looksLikeMetrics() bool {
	if r.hasOwnFormat() || r.HasTraceColumns || !r.Dated || r.options.KeepTimes {
		return false
	}
	rows := map[time.Duration]int{}
	for _, s := range r.Searches {
		rows[s.Start.Round(time.Second)]++
	}
	type step struct {
		length time.Duration
		rows   int
	}
	times := slices.Sorted(maps.Keys(rows))
	steps := map[step]int{}
	usual := step{}
	for i := 1; i < len(times); i++ {
		s := step{times[i] - times[i-1], rows[times[i]]}
		if steps[s]++; steps[s] > steps[usual] {
			usual = s
		}
	}
	if steps[usual] < max(2, len(times)*3/4) {
		return false
	}
	return !r.clock.fractions && slices.ContainsFunc(slices.Collect(maps.Keys(r.fields)), aggregateName.MatchString) ||
		len(times) >= 5 && usual.length >= 10*time.Second && r.used[userField] == nil
}
