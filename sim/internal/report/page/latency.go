package page

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

// maxLatencyLines is the number of line styles that latency.js has.
const maxLatencyLines = 4

// latencyChart is the chart of the latencies that a run's failed expectations are about.
type latencyChart struct {
	Title    string        `json:"title"`
	Interval float64       `json:"interval"` // seconds per point
	Lines    []latencyLine `json:"lines"`
	// Leads is true if the first failed check is about one of the lines. The chart then stands before that of the
	// outcomes.
	Leads bool `json:"leads,omitempty"`
}

type latencyLine struct {
	Label  string     `json:"label"`
	Values []*float64 `json:"values"`
}

// latencyMention matches a latency in an expression, as in load.a.from(1s).latency.p99. It captures the load's name
// if the same chain has it, once bare and once quoted, and then the field and the statistic.
var latencyMention = regexp.MustCompile(
	`(?:\bload(?:\.([\w-]+)|\[["']([^\]]+)["']\])(?:\.\w+|\((?:[^()]|\([^()]*\))*\))*?)?\.(latency|latency_all)\.(\w+)`)

// latencyChartOf returns the chart of the first few distinct latencies that a run's failed checks mention, or nil if
// it can show none.
func latencyChartOf(r *result.Result) *latencyChart {
	chart := &latencyChart{Title: "Latency of served searches, by when they were sent"}
	failed := slices.DeleteFunc(slices.Clone(r.Checks), func(c result.Check) bool { return c.Verdict != check.Failed })
	for i, c := range failed {
		for _, match := range latencyMention.FindAllStringSubmatch(c.Name, -1) {
			load := chartedLoad(r, cmp.Or(match[1], match[2]), match[3] == "latency_all")
			statistic, name, isKnown := statisticNamed(match[4])
			if load == nil || !isKnown {
				continue
			}
			label := name + " of " + load.Name
			if !slices.ContainsFunc(chart.Lines, func(l latencyLine) bool { return l.Label == label }) {
				chart.Lines = append(chart.Lines, latencyLine{label, latenciesOf(load.Series, statistic)})
			}
			chart.Interval, chart.Leads = load.Series.Interval, chart.Leads || i == 0
		}
	}

	if chart.Lines == nil {
		return nil
	}
	if len(chart.Lines) > maxLatencyLines {
		chart.Title += fmt.Sprintf(" (%d of %d)", maxLatencyLines, len(chart.Lines))
		chart.Lines = chart.Lines[:maxLatencyLines]
	}
	return chart
}

// chartedLoad returns the named load if a chart can show its latency, or else nil. The name "" stands for a run's only
// load. A series has only the latencies of served searches. So if ofAll asks for those of all finished searches, these
// must all have been served.
func chartedLoad(r *result.Result, name string, ofAll bool) *result.LoadDetail {
	for i, l := range r.LoadDetails {
		s := r.Loads[l.Name]
		isMeant := l.Name == name || (name == "" && len(r.LoadDetails) == 1)
		allServed := s.Served == s.Sent-s.InFlight
		if isMeant && l.Series != nil && s.Latency != nil && (allServed || !ofAll) {
			return &r.LoadDetails[i]
		}
	}
	return nil
}

// statisticNamed returns the statistic that an expression calls word, and its name in the chart's legend.
func statisticNamed(word string) (statistic func(*result.LatencyMS) float64, name string, ok bool) {
	if word == "median" || word == "p50" {
		return func(l *result.LatencyMS) float64 { return l.P50 }, "p50", true
	}
	for _, l := range outcome.Latencies() {
		if l.Name == word {
			return l.Of, word, true
		}
	}
	return nil, "", false
}
