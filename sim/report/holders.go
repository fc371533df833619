package report

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"sort"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/columns"
	"github.com/wlmsim/wlmsim/sim/result"
)

// maxExplanations is the most causes of 429s that are explained, unless the report is verbose.
const maxExplanations = 8

// causesOf429s writes a line for each distinct cause of 429s, which says who held the permits or threads.
// The lines are in order of time. If there are too many, those with the fewest 429s are only counted.
func (p *printer) causesOf429s(r *result.Result) {
	shown := explanationsOf(r)
	var omitted []result.Explanation
	if !p.Verbose && len(shown) > maxExplanations {
		shown, omitted = shown[:maxExplanations], shown[maxExplanations:]
	}
	slices.SortStableFunc(shown, func(a, b result.Explanation) int { return cmp.Compare(a.From, b.From) })
	labels := make([]string, len(shown))
	width := 0
	for i, e := range shown {
		labels[i] = spanLabel(shownPeriods(r), e)
		width = max(width, columns.Width(labels[i]))
	}
	for i, e := range shown {
		text := clean(e.Description)
		if n := e.Throttled + e.Rejected; n > 0 { // A full pool may have caused only partial results.
			text = safetext.Count(n, "429") + ": " + text
		}
		// The unit of a duration is tied to its number while the text is wrapped.
		tied := durationInText.ReplaceAllString(text, "${1}_$2")
		lines := durationInText.ReplaceAllString(p.wrapped(tied, width+4), "$1 $2")
		fmt.Fprintf(p, "  %s  %s\n", columns.Pad(labels[i], width), lines)
	}
	omitted429s := 0
	for _, e := range omitted {
		omitted429s += e.Throttled + e.Rejected
	}
	if omitted != nil {
		fmt.Fprintf(p, "  and %s with %s; --verbose shows all\n",
			safetext.Count(omitted429s, "429"), safetext.Count(len(omitted), "other cause"))
	}
}

// explanationsOf returns a copy of a run's explanations, the most 429s first. The result of an earlier
// release has them only by period.
func explanationsOf(r *result.Result) (all []result.Explanation) {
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

// spanLabel is like [periodLabel] for the periods of a cause, and extends them to its last 429.
func spanLabel(periods []result.Period, e result.Explanation) string {
	if len(periods) == 0 {
		return ""
	}
	boundaryAt := func(at float64) string {
		return boundary(periods, sort.Search(len(periods), func(i int) bool { return periods[i].From >= at }))
	}
	// Times have three digits, and a search that was sent just before the end takes a moment to get its 429.
	const rounding, transitSeconds = 1.005, 0.05
	if e.Until > e.To*rounding+transitSeconds {
		return boundaryAt(e.From) + ".." + boundary([]result.Period{{From: e.From, To: e.Until}}, 1)
	}
	return boundaryAt(e.From) + ".." + boundaryAt(e.To)
}

// durationInText matches the end of a duration in an explanation, as in "for up to 159 ms,".
var durationInText = regexp.MustCompile(`(\d)[ _](m?s,)`)
