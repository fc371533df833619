package size

import (
	"cmp"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// lowerBound returns the node_limit that a group needs even if the searches that the log lacks are
// as harmless as can be. They lower a percentage if all are admitted, but of the items of a
// multi-search no more than the limit are. The log's times, nodes and users must be exact.
func (q *Question) lowerBound(group string) int {
	const unknown = 1 << 40 // This is enough to meet any goal but that of no throttling.
	missing, multiSearches := 0, 0
	for _, d := range q.imported().Distortions {
		switch d.Kind {
		case scenario.LogDurations, scenario.LogMeanDurations, scenario.LogScrollPages, scenario.LogSkippedShards, scenario.LogOverlap:
		case scenario.LogMultiSearches:
			multiSearches += cmp.Or(d.Count, unknown)
		case scenario.LogIndirect: // One such request can run any number of searches.
			missing += unknown
		default:
			missing += cmp.Or(d.Count, unknown)
		}
	}
	return q.count.smallest(func(n int) bool {
		return !q.goals.any(func(g goal) bool {
			logged, _ := q.count.tally(&g.subject, nil)
			return !g.met(&result.Searches{Sent: logged.Sent + missing + (n-1)*multiSearches, Refused: q.fewestThrottled(&g.subject, group, n)})
		})
	})
}

// fewestThrottled returns how many logged searches a limit throttles, whatever else competes for the
// permits. The count itself can be higher: a missing search can displace a long one, which then
// blocks no others. So a full bucket here throttles the search that ends last, which is optimal.
func (q *Question) fewestThrottled(of *subject, group string, nodeLimit int) (throttled int) {
	c, ends, retried := q.count, map[int32][]time.Duration{}, q.has(scenario.LogRetries)
	for s := range c.throttled(of, limits{group: {}}) { // Without permits, these are all that the limit applies to.
		row, start := &c.senders[s.sender].rows[s.row], c.start(s)
		// A search that only ever got a 429 has borrowed the duration of another.
		if row.Node != "" && row.Duration > 0 && (!retried || row.ServiceTime >= 0) {
			open := append(slices.DeleteFunc(ends[s.bucket], func(end time.Duration) bool { return end <= start }), start+row.Duration)
			slices.Sort(open)
			throttled, ends[s.bucket] = throttled+max(0, len(open)-nodeLimit), open[:min(len(open), nodeLimit)]
		}
	}
	return throttled
}
