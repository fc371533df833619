package size

import (
	"cmp"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A chart of concurrency over time has at most this many lines, and this many points on each.
const (
	chartSeries = 5
	chartSteps  = 240
)

// concurrency returns a chart for each limited group whose searches are all logged with durations.
func (e *explanation) concurrency() (charts []result.Concurrency) {
	q, chosen := e.q, e.chosen()
	for _, g := range chosen.file.Groups {
		guessed := func(s sender) bool {
			return s.group == g.Name && (s.spec.Trace == "" || s.untimed)
		}
		if q.axes.onlyLimits() && !e.aboutInventedUsers() && q.sizesGroup(g.Name) && g.NodeLimit > 0 && q.count.inGroup(g.Name, "").all > 0 && !slices.ContainsFunc(q.count.senders, guessed) {
			chart := q.count.chart(&g)
			if e.perUnknownUser() && g.By == cluster.ByUsername && len(chart.Busiest) > 0 { // The one merged user stands for the group.
				chart.By, chart.Busiest[0].Name = "group", g.Name
			}
			charts = append(charts, chart)
		}
	}
	return charts
}

// busiest finds the accounts of a group with the highest peaks, and returns one sender of each.
func (c *count) busiest(group string) (top []sender) {
	peak := make([]int32, c.accounts)
	for _, s := range c.searches {
		account := c.senders[s.sender].account
		peak[account] = max(peak[account], s.inFlight)
	}
	top = slices.DeleteFunc(slices.Clone(c.senders), func(s sender) bool { return s.group != group || s.principal == "" })
	slices.SortFunc(top, func(a, b sender) int {
		return cmp.Or(cmp.Compare(peak[b.account], peak[a.account]), cmp.Compare(a.principal, b.principal))
	})
	top = slices.CompactFunc(top, func(a, b sender) bool { return a.account == b.account })
	return top[:min(len(top), chartSeries)]
}

// chart finds, for each step of time, the most searches that an account has in flight on one node.
// That peak occurs either when a search starts, or at the start of the step.
func (c *count) chart(g *scenario.Group) result.Concurrency {
	_, last := c.span(&c.searches[len(c.searches)-1])
	step := last/chartSteps + 1
	chart := result.Concurrency{Group: g.Name, By: string(cmp.Or(g.By, "group")), Limit: int(g.NodeLimit), StepSeconds: step.Seconds()}
	series := make([][]int32, c.accounts)
	for _, from := range c.busiest(g.Name) {
		series[from.account] = make([]int32, chartSteps)
		chart.Busiest = append(chart.Busiest, result.Series{Name: from.principal, InFlight: series[from.account]})
	}
	carried := map[[2]int32]int32{} // For a bucket and a step, it counts the searches in flight when the step begins.
	for i := range c.searches {
		s := &c.searches[i]
		values := series[c.senders[s.sender].account]
		if values == nil {
			continue
		}
		start, end := c.span(s)
		values[start/step] = max(values[start/step], s.inFlight)
		for at := int32(start/step) + 1; at < chartSteps && time.Duration(at)*step < end; at++ {
			carried[[2]int32{s.bucket, at}]++
			values[at] = max(values[at], carried[[2]int32{s.bucket, at}])
		}
	}
	return chart
}
