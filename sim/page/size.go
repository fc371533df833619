package page

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

// maxSizeUsers is how many of the most throttled users the page of wlmsim size lists.
const maxSizeUsers = 12

// sizeFigures has the figures of a result of wlmsim size, as size.js reads them. The terminal shows the same
// figures.
type sizeFigures struct {
	// Names has the loads, groups and users in the table. The chart shows the throttled searches of the first
	// name.
	Names   []string   `json:"names"`
	Further []string   `json:"further"` // the headings of the columns that are shown only as text
	Lines   []sizeLine `json:"lines"`   // one for each [result.Line]
}

type sizeLine struct {
	Throttled  percentage `json:"throttled"`
	Dots       []float64  `json:"dots"`    // the throttled share of each run
	P95        []p95Span  `json:"p95"`     // one for each name
	Further    []string   `json:"further"` // the cells of the columns that are shown only as text
	Busy       string     `json:"busy"`
	Users      []sizeUser `json:"users,omitempty"`
	MedianUser percentage `json:"median_user"`
}

// percentage has a fraction in two forms: a number from 0 to 1 for a chart, and a text such as "12%".
type percentage struct {
	Share float64 `json:"share"`
	Text  string  `json:"text"`
}

func percentageOf(share float64) percentage { return percentage{share, result.Percent(share)} }

// p95Span has the p95 latencies of some runs. MS has the lowest, the median and the highest of them, or is nil if
// no search was served.
type p95Span struct {
	Text string    `json:"text"`
	MS   []float64 `json:"ms,omitempty"`
}

type sizeUser struct {
	Name string `json:"name"`
	Sent int    `json:"sent"`
	percentage
}

// sizesOf returns the figures of the listed results of wlmsim size, by their positions in listed, from 1.
func sizesOf(listed []*result.Result) map[int]*sizeFigures {
	all := map[int]*sizeFigures{}
	for i, r := range listed {
		if s := r.Sizing; s != nil && len(s.Lines) > 0 && len(s.Names) > 0 {
			all[i+1] = newSizeFigures(s)
		}
	}
	return all
}

func newSizeFigures(s *result.Sizing) *sizeFigures {
	drawn := drawnName(s)
	others := slices.DeleteFunc(slices.Clone(s.Names), func(name string) bool { return name == drawn })
	f := &sizeFigures{Names: append([]string{drawn}, others...), Lines: make([]sizeLine, len(s.Lines))}
	for _, name := range f.Names {
		for i, c := range outcome.SizeColumns(s, name) {
			switch {
			case name == drawn && i == 0:
				f.addThrottled(c)
			case c.Label == "p95":
				for j := range s.Lines {
					f.Lines[j].P95 = append(f.Lines[j].P95, p95Span{c.Cells[j], p95Range(s.Lines[j].Runs(name))})
				}
			default:
				f.addFurther(name, c)
			}
		}
	}

	for i, l := range s.Lines {
		line := &f.Lines[i]
		line.Busy, line.MedianUser = result.Percent(l.Busy), percentageOf(l.Median)
		for _, u := range l.Users[:min(maxSizeUsers, len(l.Users))] {
			if u.Refused > 0 {
				line.Users = append(line.Users, sizeUser{u.Name, u.Sent, percentageOf(u.Share(u.Refused))})
			}
		}
	}
	return f
}

func (f *sizeFigures) addThrottled(c outcome.SizeColumn) {
	for i, runs := range c.Runs {
		line := &f.Lines[i]
		line.Throttled = percentage{throttledShare(runs...), c.Cells[i]}
		for _, run := range runs {
			line.Dots = append(line.Dots, throttledShare(run))
		}
	}
}

func (f *sizeFigures) addFurther(name string, c outcome.SizeColumn) {
	f.Further = append(f.Further, name+" "+c.Label)
	for i, cell := range c.Cells {
		f.Lines[i].Further = append(f.Lines[i].Further, cell)
	}
}

// drawnName chooses the load, group or user whose throttled searches the chart shows. That is the first one with a
// goal for its throttled searches, or else the one that is throttled most.
func drawnName(s *result.Sizing) string {
	drawn, highest := s.Names[0], 0.0
	for _, name := range s.Names {
		isGoal := func(t result.Target) bool { return t.Name == name && t.Metric == outcome.Metrics.Throttled.Name }
		if slices.ContainsFunc(s.Targets, isGoal) {
			return name
		}
		for _, runs := range outcome.SizeColumns(s, name)[0].Runs {
			if share := throttledShare(runs...); share > highest {
				drawn, highest = name, share
			}
		}
	}
	return drawn
}

func throttledShare(runs ...result.Searches) float64 {
	return outcome.Metrics.Throttled.Share(outcome.Of(runs...))
}

func p95Range(runs []result.Searches) []float64 {
	var all []float64
	for _, run := range runs {
		if run.Latency != nil {
			all = append(all, run.Latency.P95)
		}
	}
	if all == nil {
		return nil
	}
	return []float64{slices.Min(all), result.Together(runs).Latency.P95, slices.Max(all)}
}
