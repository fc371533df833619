package outcome

import (
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/result"
)

// SizeColumn is a column in the table of wlmsim size. The terminal and the page show the same columns.
type SizeColumn struct {
	Label string
	Cells []string // one for each [result.Line]
	// Runs has the searches behind each cell. It is set only for the percentage of throttled searches.
	Runs [][]result.Searches
}

// visibleShare is the fraction of searches above which a metric such as "errors" gets a column, even if no goal
// refers to it.
const visibleShare = 0.0005

// SizeColumns returns the columns for the named load, group or user. The first is the throttled percentage, and
// p95 is always among them. Most other metrics appear only if a goal refers to them. Those that point to a problem,
// such as errors or partial responses, also appear if they exceed [visibleShare] in some line of the table.
func SizeColumns(s *result.Sizing, name string) []SizeColumn {
	m := &Metrics
	wanted := func(metric string) bool {
		return slices.ContainsFunc(s.Targets, func(t result.Target) bool { return t.Name == name && t.Metric == metric })
	}
	all := throttledColumns(s, name)

	losses := slices.DeleteFunc(AllColumns(), func(metric Metric) bool {
		return metric.In([]Metric{m.Sent, m.Served, m.Throttled})
	})
	for _, metric := range slices.Concat(losses, []Metric{m.Failed, m.Status429, m.Served}) {
		c, isVisible := SizeColumn{Label: metric.Label}, false
		for _, l := range s.Lines {
			share := metric.Share(Of(l.Runs(name)...))
			c.Cells = append(c.Cells, result.Percent(share))
			isVisible = isVisible || share > visibleShare
		}
		if wanted(metric.Name) || (metric.In(losses) && isVisible) {
			all = append(all, c)
		}
	}

	for _, latency := range Latencies() {
		isShownByDefault := latency.isUsual() && (latency.Name != "median" || len(s.Goals) == 0 || s.Wanted(name))
		if wanted(latency.Name) || isShownByDefault {
			all = append(all, latencyColumn(s, name, latency))
		}
	}
	return all
}

// throttledColumns returns the column with the simulated percentage of throttled searches. That percentage may
// also have been counted over a whole trace; see [result.Line.Counted]. If the two differ, it returns two columns,
// the counted one first.
func throttledColumns(s *result.Sizing, name string) []SizeColumn {
	simulated := throttledColumn(s, func(l *result.Line) []result.Searches { return l.Runs(name) })
	if _, ok := s.Lines[0].Counted[name]; !ok {
		return []SizeColumn{simulated}
	}
	counted := throttledColumn(s, func(l *result.Line) []result.Searches { return []result.Searches{l.Counted[name]} })
	if slices.Equal(counted.Cells, simulated.Cells) {
		return []SizeColumn{simulated}
	}
	simulated.Label = "simulated"
	return []SizeColumn{counted, simulated}
}

// throttledColumn pools the searches of all runs, and adds the standard deviation between the runs, as in "12% ±1".
func throttledColumn(s *result.Sizing, runsOf func(*result.Line) []result.Searches) SizeColumn {
	c := SizeColumn{Label: Metrics.Throttled.Label}
	for i := range s.Lines {
		runs := runsOf(&s.Lines[i])
		text := result.Percent(Metrics.Throttled.Share(Of(runs...)))
		if spread := result.Percent(result.Spread(runs)); spread != "0%" {
			text += " ±" + strings.TrimSuffix(spread, "%")
		}
		c.Cells, c.Runs = append(c.Cells, text), append(c.Runs, runs)
	}
	return c
}

func latencyColumn(s *result.Sizing, name string, latency Latency) SizeColumn {
	c := SizeColumn{Label: latency.Name}
	for _, l := range s.Lines {
		text := Absent
		if sum := result.Together(l.Runs(name)); sum.Latency != nil {
			text = result.Milliseconds(latency.Of(sum.Latency))
		}
		c.Cells = append(c.Cells, text)
	}
	return c
}
