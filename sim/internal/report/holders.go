package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

// maxExplanations is the most causes of 429s that are explained, unless the report is verbose.
const maxExplanations = 8

// causesOf429s writes each distinct cause of 429s: when they came, and who held the permits or threads. The causes
// are in order of time. If there are too many, those with the fewest 429s are summed up in one line.
func (p *printer) causesOf429s(r *result.Result) {
	shown := Explanations(r)
	var omitted []result.Explanation
	if !p.Verbose && len(shown) > maxExplanations {
		shown, omitted = shown[:maxExplanations], shown[maxExplanations:]
	}
	slices.SortStableFunc(shown, func(a, b result.Explanation) int { return cmp.Compare(firstTimeOf(a), firstTimeOf(b)) })

	seen, exceedsTable := countsOfLoads(r), ExplainsUnseen429s(r)
	// Count searches or attempts, and never "requests". A multi-search is a single request that gets 200, even if
	// its items get 429.
	noun := "search"
	if exceedsTable || seen.Retried429 > 0 {
		noun = "attempt"
	}

	labels := make([]string, len(shown))
	width := 0
	for i, e := range shown {
		labels[i] = timesLabel(shownPeriods(r), e)
		width = max(width, columns.Width(labels[i]))
	}
	for i, e := range shown {
		lines := columns.Indent(clean(causeText(e, noun)), strings.Repeat(" ", width+4), cmp.Or(p.Width, lineWidth))
		fmt.Fprintf(p, "  %s  %s\n", columns.Pad(labels[i], width), lines)
	}
	if omitted != nil {
		n, verb := count429s(omitted...), "got 429"
		for _, e := range omitted {
			if e.Queued > 0 {
				n, verb = n+e.Queued, "waited or got 429"
			}
		}
		fmt.Fprintf(p, "  and %s %s for %s; --verbose shows all\n",
			english.Count(n, "more "+noun), verb, english.Count(len(omitted), "other reason"))
	}
	if exceedsTable {
		p.explain(aboutAttempts)
	}
}

// ExplainsUnseen429s reports whether a run's [Explanations] add up to more 429s than its table of loads shows. They
// count the 429 of every attempt, but the table counts only each search's last attempt.
func ExplainsUnseen429s(r *result.Result) bool {
	seen := countsOfLoads(r)
	return count429s(Explanations(r)...) > outcome.Metrics.Status429.Of(seen)-seen.Causes().ResourceLimit
}

// countsOfLoads sums the searches of a run's loads. It leaves out the searches that steps sent, because no
// explanation covers their 429s.
func countsOfLoads(r *result.Result) outcome.Counts {
	return outcome.Of(slices.Collect(maps.Values(r.Loads))...)
}

func count429s(explanations ...result.Explanation) (n int) {
	for _, e := range explanations {
		n += e.Throttled + e.Rejected
	}
	return n
}

// causeText returns a text such as "7 searches got 429 after crash of c1: " and the description. noun is "search",
// or "attempt" if the count can exceed that in the table of loads.
func causeText(e result.Explanation, noun string) string {
	var lead []string
	// Omit a count of 0. A full search pool may have caused only partial results, and no 429.
	if n := count429s(e); n > 0 {
		lead = append(lead, english.Count(n, noun)+" got 429")
	} else if e.Queued > 0 {
		lead = append(lead, english.Count(e.Queued, noun)+" waited in a request queue")
	}
	switch {
	case e.Intermittent && e.After != "":
		lead = append(lead, "on and off, starting after "+e.After)
	case e.Intermittent:
		lead = append(lead, "on and off")
	case e.After != "":
		lead = append(lead, "after "+e.After)
	}
	if lead == nil {
		return e.Description
	}
	return strings.Join(lead, " ") + ": " + e.Description
}

// Explanations returns a copy of a run's explanations, the most 429s first. The result of an earlier release has
// no such list, so its explanations are built from the full buckets of each period.
func Explanations(r *result.Result) (all []result.Explanation) {
	if r.Timeline != nil && r.Timeline.Explanations != nil {
		return slices.Clone(r.Timeline.Explanations)
	}
	for _, p := range shownPeriods(r) {
		for _, b := range p.FullBuckets {
			all = append(all, result.Explanation{From: p.From, To: p.To, Throttled: b.Throttled, Description: b.Description})
		}
	}
	slices.SortStableFunc(all, func(a, b result.Explanation) int { return b.Throttled - a.Throttled })
	return all
}

// firstTimeOf returns the time of a cause's first 429, or the start of its first period if that is unknown.
func firstTimeOf(e result.Explanation) float64 {
	if e.First == nil {
		return e.From
	}
	return *e.First
}

// timesLabel returns the times of a cause's first and last 429, as in "8s..8.9s". The result of an earlier release
// records only the timeline's periods in which the 429s came, so its label is a [spanLabel] instead.
func timesLabel(periods []result.Period, e result.Explanation) string {
	if e.First == nil || e.Last == nil {
		return spanLabel(periods, e)
	}
	span := []result.Period{{From: *e.First, To: *e.Last}}
	if first := boundary(span, 0); first == boundary(span, 1) {
		return first
	}
	return periodLabel(span, 0)
}

// spanLabel returns a label such as "period 10s..20s", from the start of a cause's first period to the end of its
// last. If the last 429 came clearly later, as that of a retry can, the label ends at that 429 instead.
func spanLabel(periods []result.Period, e result.Explanation) string {
	if len(periods) == 0 {
		return ""
	}
	boundaryAt := func(at float64) string {
		return boundary(periods, sort.Search(len(periods), func(i int) bool { return periods[i].From >= at }))
	}
	// Do not extend the label for a 429 that came only just after the period's end. The times are printed with
	// about three digits, and a search that was sent just before the end takes a moment to get its 429.
	const rounding, transitSeconds = 1.005, 0.05
	if e.Until > e.To*rounding+transitSeconds {
		return "period " + boundaryAt(e.From) + ".." + boundary([]result.Period{{From: e.From, To: e.Until}}, 1)
	}
	return "period " + boundaryAt(e.From) + ".." + boundaryAt(e.To)
}
