package controlapi

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/report"
)

// The live page charts the last chartedSeconds of at most maxCharted loads or groups, and sums up the last
// recentSeconds.
const (
	chartedSeconds = 60
	recentSeconds  = 10
	maxCharted     = 6
)

// pageHistory is the part of the history that only the live page reads: the values of its charts, and its totals.
type pageHistory struct {
	HasLoads    bool   `json:"has_loads"` // true if some sample has the searches of a load
	RecentLoads recent `json:"recent_loads"`
	RecentNodes recent `json:"recent_nodes"`
	// Times has the start of each charted sample, and the end of the last. They are in seconds from now.
	Times  []float64        `json:"times"`
	Splits map[string]split `json:"splits"` // by the option of the page's list "Split the last minute by"
}

type recent struct {
	Title  string         `json:"title"`
	Source string         `json:"source"` // who has seen these searches
	Totals *report.Totals `json:"totals"`
}

// split has the charts of the busiest parts of the traffic, such as groups.
type split struct {
	Parts    []partCharts `json:"parts"`
	Omission string       `json:"omission,omitempty"`
}

// partCharts has one value for each charted sample in each of its lists.
type partCharts struct {
	Title string `json:"title"`
	// Rates has the searches per second for each of [outcome.Endings], or nil where they are all 0.
	Rates [][]float32 `json:"rates"`
	P50   []*int64    `json:"p50"`
	P99   []*int64    `json:"p99"`
}

// splitter returns the parts of a sample by their names.
type splitter func(control.Sample) map[string]control.Interval

func byLoad(s control.Sample) map[string]control.Interval {
	return cmp.Or(s.Parts, &control.Parts{}).Loads
}

func byGroup(s control.Sample) map[string]control.Interval {
	return cmp.Or(s.Parts, &control.Parts{}).Groups
}

func unsplit(s control.Sample) map[string]control.Interval {
	return map[string]control.Interval{"all": {Searches: s.Searches, P50: s.P50, P99: s.P99}}
}

func newPageHistory(h control.History) pageHistory {
	ofLast := func(seconds int64) []control.Sample {
		return slices.DeleteFunc(slices.Clone(h.Samples), func(s control.Sample) bool { return s.To <= h.Now-1000*seconds })
	}
	charted, latest := ofLast(chartedSeconds), ofLast(recentSeconds)
	p := pageHistory{
		HasLoads:    slices.ContainsFunc(h.Samples, func(s control.Sample) bool { return len(byLoad(s)) > 0 }),
		RecentLoads: newRecent(latest, byLoad, "of the loads, as their clients saw them"),
		RecentNodes: newRecent(latest, unsplit, "as the nodes saw them, without failed connections"),
		Times:       []float64{},
		Splits: map[string]split{
			"load": newSplit(charted, byLoad, "searches"), "group": newSplit(charted, byGroup, "attempts"),
			"nothing": newSplit(charted, unsplit, "attempts"),
		},
	}
	fromNow := func(ms int64) float64 { return max(-chartedSeconds, float64(ms-h.Now)/1000) }
	for i, s := range charted {
		p.Times = append(p.Times, fromNow(s.From))
		if i == len(charted)-1 {
			p.Times = append(p.Times, fromNow(s.To))
		}
	}
	return p
}

func newRecent(samples []control.Sample, partsOf splitter, source string) recent {
	var ended outcome.Counts
	for _, s := range samples {
		// Each sample has the searches that were in flight at its end, so only the newest counts for them.
		ended.By[outcome.InFlight] = 0
		for _, part := range partsOf(s) {
			ended.Add(part.Counts())
		}
	}
	inFlight := ended.By[outcome.InFlight]
	ended.By[outcome.InFlight] = 0
	return recent{fmt.Sprintf("Last %d seconds", recentSeconds), source, report.RecentTotals(ended, inFlight)}
}

// newSplit charts the busiest parts of the samples. counted is "searches" or "attempts".
func newSplit(samples []control.Sample, partsOf splitter, counted string) (s split) {
	sent := map[string]int{}
	for _, sample := range samples {
		for name, part := range partsOf(sample) {
			sent[name] += outcome.Metrics.Sent.Of(part.Counts())
		}
	}
	if len(sent) == 0 {
		sent["all"] = 0 // An empty chart keeps the first search from moving the rest of the page.
	}
	names := slices.SortedFunc(maps.Keys(sent), func(a, b string) int { return cmp.Or(cmp.Compare(sent[b], sent[a]), cmp.Compare(a, b)) })
	if len(names) > maxCharted {
		s.Omission = fmt.Sprintf("The %d busiest of %d are shown.", maxCharted, len(names))
		names = names[:maxCharted]
	}
	slices.Sort(names)

	for _, name := range names {
		charts := newPartCharts(samples, func(sample control.Sample) control.Interval { return partsOf(sample)[name] })
		charts.Title = fmt.Sprintf("%s: %s per second", cmp.Or(visibleName(name), "no group"), counted)
		s.Parts = append(s.Parts, charts)
	}
	return s
}

func newPartCharts(samples []control.Sample, partOf func(control.Sample) control.Interval) partCharts {
	endings := outcome.Endings()
	c := partCharts{Rates: make([][]float32, len(endings)), P50: []*int64{}, P99: []*int64{}}
	for i, sample := range samples {
		part := partOf(sample)
		c.P50, c.P99 = append(c.P50, part.P50), append(c.P99, part.P99)
		for layer, metric := range endings {
			n := metric.Of(part.Counts())
			if n == 0 {
				continue
			}
			if c.Rates[layer] == nil {
				c.Rates[layer] = make([]float32, len(samples))
			}
			c.Rates[layer][i] = 1000 * float32(n) / float32(max(1, sample.To-sample.From))
		}
	}
	return c
}
