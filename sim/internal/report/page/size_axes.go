package page

import (
	"slices"
	"strconv"

	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

// sizeAxis is the horizontal axis of a chart in the table of wlmsim size. It begins at 0.
type sizeAxis struct {
	Top     float64 `json:"top"`
	TopText string  `json:"top_text"`
	// Goals has an entry for each name that the chart shows, which is nil if that name has no goal.
	Goals []*sizeGoal `json:"goals"`
}

type sizeGoal struct {
	Bound float64 `json:"bound"`
	Text  string  `json:"text"` // such as "goal 2.25%"; it is not rounded, since the user chose the bound
}

// addAxes scales the two charts so that the values near the goals can be told apart. Far larger values are cut off.
func (f *sizeFigures) addAxes(s *result.Sizing) {
	var mostThrottled, slowest, slowestLimited float64
	for i, line := range f.Lines {
		mostThrottled = slices.Max(append([]float64{mostThrottled}, line.Dots...))
		for _, span := range line.P95 {
			highest := slices.Max(append([]float64{1}, span.MS...))
			slowest = max(slowest, highest)
			if !s.Lines[i].Free {
				slowestLimited = max(slowestLimited, highest)
			}
		}
	}

	goal := goalOf(s, f.Names[0], outcome.Metrics.Throttled.Name, exactPercent)
	if goal != nil {
		mostThrottled = min(max(mostThrottled, 1.3*goal.Bound), 4*goal.Bound, 1)
		for i, line := range f.Lines {
			f.Lines[i].Misses = line.Throttled.Share >= goal.Bound && !s.Lines[i].Meets
		}
	}
	mostThrottled = max(mostThrottled, 0.01)
	f.ThrottledAxis = sizeAxis{mostThrottled, result.Percent(mostThrottled), []*sizeGoal{goal}}

	if slowestLimited > 0 {
		slowest = min(slowest, 2*slowestLimited)
	}
	f.P95Axis = sizeAxis{Top: max(slowest, 1), TopText: result.Milliseconds(max(slowest, 1))}
	for _, name := range f.Names {
		f.P95Axis.Goals = append(f.P95Axis.Goals, goalOf(s, name, "p95", exactTime))
	}
}

// goalOf returns the strictest goal for a metric of the named load, group or user, or nil if there is none.
func goalOf(s *result.Sizing, name, metric string, format func(float64) string) (goal *sizeGoal) {
	for _, t := range s.Targets {
		if t.Name == name && t.Metric == metric && (goal == nil || t.Bound < goal.Bound) {
			goal = &sizeGoal{t.Bound, "goal " + format(t.Bound)}
		}
	}
	return goal
}

func exactPercent(share float64) string { return exactly(100*share) + "%" }

func exactTime(ms float64) string {
	if ms < 1000 {
		return exactly(ms) + " ms"
	}
	return exactly(ms/1000) + " s"
}

// exactly formats a number with all digits that a user can have written, but without the noise of a multiplication.
func exactly(v float64) string { return strconv.FormatFloat(v, 'g', 12, 64) }
