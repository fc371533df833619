package size

import (
	"cmp"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A chart of in-flight searches over time shows at most chartSeries users or roles, each as a line of
// chartSteps points.
const (
	chartSeries = 5
	chartSteps  = 240
)

// concurrency returns a chart of in-flight searches over time for each group whose node_limit was
// sized. A group gets no chart in these cases:
//
//   - Some of its searches have no logged start time or duration.
//   - The user compares a setting that is not a limit, such as the number of nodes.
//   - A per-user limit, even that of another group, is being sized for several users that wlmsim import made up.
//   - The real cluster's limit hides the need for it. The chart's line for the chosen limit would read as advice.
func (e *explanation) concurrency() (charts []result.Concurrency) {
	if e.throttlingHidesNeed() {
		return nil
	}
	q, chosen := e.q, e.chosen()
	for _, g := range chosen.file.Groups {
		guessed := func(s sender) bool {
			return s.group == g.Name && (s.spec.Trace == "" || s.lacksDurations)
		}
		sized := q.axes.onlyLimits() && !e.dependsOnInventedUsers() && q.sizesGroup(g.Name) && g.NodeLimit > 0
		if sized && q.count.trafficTo(g.Name, "").all > 0 && !slices.ContainsFunc(q.count.senders, guessed) {
			chart := q.count.chart(&g)
			// The log names no users, so wlmsim import has put all searches under one made-up user. That
			// user's line is labelled with the name of the group instead.
			if e.limitsUnknownUsers() && g.By == cluster.ByUsername && len(chart.Busiest) > 0 {
				chart.By, chart.Busiest[0].Name = "group", g.Name
			}
			charts = append(charts, chart)
		}
	}
	return charts
}

// busiestAccounts returns the busiest users of a group, or its busiest roles if it is limited per role.
// They are ranked by their peak of in-flight searches on one node, and at most [chartSeries] are
// returned. A group that is limited as a whole yields one entry.
func (c *inFlightCount) busiestAccounts(group string) (top []sender) {
	peak := make([]int32, c.accounts)
	for _, s := range c.searches {
		account := c.senders[s.sender].account
		peak[account] = max(peak[account], s.inFlight)
	}
	top = slices.DeleteFunc(slices.Clone(c.senders), func(s sender) bool {
		return s.group != group || s.principal == ""
	})
	slices.SortFunc(top, func(a, b sender) int {
		return cmp.Or(cmp.Compare(peak[b.account], peak[a.account]), cmp.Compare(a.principal, b.principal))
	})
	top = slices.CompactFunc(top, func(a, b sender) bool { return a.account == b.account })
	return top[:min(len(top), chartSeries)]
}

// chart divides the logged period into equal time steps. For each step and each of a group's busiest
// users or roles, it finds the most searches in flight on one node. That number only rises when a search
// starts, so its peak is either at such a start or at the beginning of the step.
func (c *inFlightCount) chart(g *scenario.Group) result.Concurrency {
	_, last := c.span(&c.searches[len(c.searches)-1])
	step := last/chartSteps + 1
	chart := result.Concurrency{
		Group:       g.Name,
		By:          string(cmp.Or(g.By, "group")),
		Limit:       int(g.NodeLimit),
		StepSeconds: step.Seconds(),
	}

	series := make([][]int32, c.accounts)
	for _, from := range c.busiestAccounts(g.Name) {
		series[from.account] = make([]int32, chartSteps)
		chart.Busiest = append(chart.Busiest, result.Series{Name: from.principal, InFlight: series[from.account]})
	}

	// inFlightAtStep counts the searches that are in flight when a time step begins. Its key is
	// {bucket, step}, where a bucket is one user, role or group on one node.
	inFlightAtStep := map[[2]int32]int32{}
	for i := range c.searches {
		s := &c.searches[i]
		values := series[c.senders[s.sender].account]
		if values == nil {
			continue
		}

		start, end := c.span(s)
		values[start/step] = max(values[start/step], s.inFlight)
		for at := int32(start/step) + 1; at < chartSteps && time.Duration(at)*step < end; at++ {
			inFlightAtStep[[2]int32{s.bucket, at}]++
			values[at] = max(values[at], inFlightAtStep[[2]int32{s.bucket, at}])
		}
	}
	return chart
}
