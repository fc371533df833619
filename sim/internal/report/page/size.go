package page

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/report"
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
	Titles  []string   `json:"titles"`  // the headings of the columns of values; there is at least one
	// ThrottledAxis is for the chart of the first name's throttled searches, and P95Axis for that of all names' p95.
	ThrottledAxis sizeAxis           `json:"throttled_axis"`
	P95Axis       sizeAxis           `json:"p95_axis"`
	Concurrency   []concurrencyChart `json:"concurrency,omitempty"`
	Commands      []string           `json:"commands,omitempty"` // see [result.Sizing].Commands
	Legend        []string           `json:"legend,omitempty"`
	sizeChoice
}

type sizeLine struct {
	Values    []string   `json:"values"` // one cell for each title
	Throttled percentage `json:"throttled"`
	Misses    bool       `json:"misses,omitempty"` // true if Throttled is a reason why the line misses the goals
	Dots      []float64  `json:"dots"`             // the throttled share of each run
	P95       []p95Span  `json:"p95"`              // one for each name
	Further   []string   `json:"further"`          // the cells of the columns that are shown only as text
	Busy      string     `json:"busy"`
	// Users has the most throttled users and then the median user, under the heading AboutUsers. It is nil if no user
	// is throttled.
	Users      []sizeUser `json:"users,omitempty"`
	AboutUsers string     `json:"about_users"`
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
	// Lost is true if a goal on this p95 is missed, and searches that were not served count against it. MS lacks
	// those searches, so it can be within the goal.
	Lost bool `json:"lost,omitempty"`
}

type sizeUser struct {
	Name string `json:"name"`
	Sent string `json:"sent"`
	percentage
}

// sizesOf returns the figures of the listed results of wlmsim size, by their positions in listed, from 1.
func sizesOf(listed []*result.Result) map[int]*sizeFigures {
	all := map[int]*sizeFigures{}
	for i, r := range listed {
		if s := r.Sizing; s != nil && len(s.Lines) > 0 && len(s.Names) > 0 {
			all[i+1] = newSizeFigures(s)
			all[i+1].sizeChoice = sizeChoiceOf(r)
		}
	}
	return all
}

func newSizeFigures(s *result.Sizing) *sizeFigures {
	drawn := drawnName(s)
	others := slices.DeleteFunc(slices.Clone(s.Names), func(name string) bool { return name == drawn })
	f := &sizeFigures{Names: append([]string{drawn}, others...), Lines: make([]sizeLine, len(s.Lines))}
	f.Titles, f.Commands, f.Legend = titlesOf(s.Set), s.Commands, report.SizeLegend(s)
	for _, name := range f.Names {
		for i, c := range outcome.SizeColumns(s, name) {
			switch {
			case name == drawn && i == 0:
				f.addThrottled(c)
			case c.Label == "p95":
				for j := range s.Lines {
					f.Lines[j].P95 = append(f.Lines[j].P95, p95Span{c.Cells[j], p95Range(s.Lines[j].Runs(name)), missesWithLostSearches(s, &s.Lines[j], name)})
				}
			default:
				f.addFurther(name, c)
			}
		}
	}

	for i, l := range s.Lines {
		line := &f.Lines[i]
		var name string
		name, line.Values = describeLine(l, f.Titles)
		line.Busy = result.Percent(l.Busy)
		line.addUsers(name, l)
	}
	f.addAxes(s)
	f.Concurrency = concurrencyCharts(s)
	return f
}

// addUsers lists the users that a line throttles most. name describes the line, as in "node_limit 4" or "no limit".
func (line *sizeLine) addUsers(name string, l result.Line) {
	for _, u := range l.Users[:min(maxSizeUsers, len(l.Users))] {
		if u.Refused > 0 {
			line.Users = append(line.Users, sizeUser{u.Name, english.Thousands(u.Sent), percentageOf(u.Share(u.Refused))})
		}
	}
	if line.Users == nil {
		line.AboutUsers = "With " + name + ", no user is throttled"
		return
	}
	line.AboutUsers = fmt.Sprintf("With %s, %s is throttled most: %s of their searches", name, line.Users[0].Name, line.Users[0].Text)
	line.Users = append(line.Users, sizeUser{Name: "median user", percentage: percentageOf(l.Median)})
}

// titlesOf returns a column heading for each path that is varied, such as "node_limit". If two paths end in the same
// key, their headings also have the group, as in "web.node_limit". If nothing is varied, there is still one column.
func titlesOf(paths []string) (titles []string) {
	if len(paths) == 0 {
		return []string{"limits"}
	}
	lastKeys := func(path string, n int) string {
		keys := strings.Split(path, ".")
		return strings.Join(keys[max(0, len(keys)-n):], ".")
	}
	for _, path := range paths {
		title := lastKeys(path, 1)
		if slices.ContainsFunc(paths, func(other string) bool { return other != path && lastKeys(other, 1) == title }) {
			title = lastKeys(path, 2)
		}
		titles = append(titles, title)
	}
	return titles
}

// describeLine returns the name of a line, and its cell under each title. A line without values has its name in the
// first cell.
func describeLine(l result.Line, titles []string) (name string, cells []string) {
	cells = make([]string, len(titles))
	copy(cells, l.Values)
	var settings []string
	for i, value := range cells {
		if value != "" {
			settings = append(settings, titles[i]+" "+value)
		}
	}
	switch {
	case settings != nil:
		return strings.Join(settings, ", "), cells
	case l.Free:
		cells[0] = "no limit"
	default:
		cells[0] = "as in the file"
		return "the file's limits", cells
	}
	return cells[0], cells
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

// missesWithLostSearches reports whether a line certainly misses a goal on the p95 of a name, some of whose searches
// gave up, were rejected or failed. A line does not say which of several goals it misses, but no p95 can be met if
// over 5% of the searches are lost.
func missesWithLostSearches(s *result.Sizing, l *result.Line, name string) bool {
	total := result.Together(l.Runs(name))
	lost := total.GaveUp + total.Failed + total.Contended
	if l.Meets || lost == 0 || goalOf(s, name, "p95", exactTime) == nil {
		return false
	}
	return len(s.Targets) == 1 || 20*lost > lost+total.Served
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
