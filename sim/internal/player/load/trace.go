package load

import (
	"cmp"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// replay fills in a search from its row in a trace.
func (p *Plan) replay(s *Planned, row *scenario.Traced) {
	s.User = row.User
	s.Roles = row.Roles
	s.Index = row.Index
	s.Group = cmp.Or(row.Group, s.Group)
	s.ServiceTime = row.ServiceTime
	if row.Duration <= 0 {
		return
	}
	// A logged duration includes the round trips of the query and fetch phases, so subtract those to get the
	// slowest shard's time. Subtract another nanosecond, so that the search ends before another one that starts
	// exactly at its logged end.
	duration, roundTrip := row.Duration-1, time.Duration(p.latency.Min+p.latency.Max)
	if p.latency.Max > scenario.LoopbackLatency {
		// On a slower network, it matters how long these round trips take, and whether the search makes them at all:
		// its shards may be on its coordinator. So allow for the slowest, and let the coordinator wait for the rest.
		roundTrip, s.MinDuration = 2*time.Duration(p.latency.Max), duration
	}
	network := roundTrip
	if *p.spec.Size > 0 {
		network *= 2
	}
	s.SlowestShard = max(1, duration-network)
	s.ServiceTime = min(max(0, row.ServiceTime), s.SlowestShard)
}

// searchOverhead is the fast model's work for one search, apart from the work for its shards. Its unit is the work
// for one shard request.
const searchOverhead = 4

// Cost estimates the work of simulating a trace's rows, in shard requests. c must have its defaults filled in.
func Cost(c *scenario.Cluster, rows []scenario.Traced) (cost int) {
	counts := map[string]int{}
	for i := range rows {
		counts[rows[i].Index]++
	}
	for index, n := range counts {
		cost += n * (searchOverhead + c.Shards(index))
	}
	return cost
}

// Busiest returns consecutive arrivals whose [Cost] is about the budget, or all if they fit. Among such periods it
// takes the one with the highest score, or the earliest of several. score rates the period of n arrivals that
// begins at rows[first]. The period's times count from the returned offset.
func Busiest(
	c *scenario.Cluster,
	rows []scenario.Traced,
	budget int,
	score func(first, n int) float64,
) (period []scenario.Traced, offset time.Duration) {
	cost := Cost(c, rows)
	if cost <= budget {
		return rows, 0
	}
	n := max(1, int(float64(len(rows))*float64(budget)/float64(cost)))
	first := 0
	for i := range len(rows) - n + 1 {
		if score(i, n) > score(first, n) {
			first = i
		}
	}
	period = slices.Clone(rows[first : first+n])
	offset = rows[first].At
	for i := range period {
		period[i].At -= offset
	}
	return period, offset
}
