package size

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// smallest returns the smallest node_limit that is enough. It can bisect, because a higher limit
// admits every search that a lower one admits.
func (c *count) smallest(enough func(nodeLimit int) bool) int {
	return 1 + sort.Search(c.maxSlot-1, func(i int) bool { return enough(i + 1) })
}

// need returns the smallest node_limit that meets a throttling goal over the whole trace.
func (c *count) need(g goal, l limits) int {
	return c.smallest(func(n int) bool {
		total, _ := c.tally(&g.subject, l.at(n))
		return g.met(&total)
	})
}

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
		if row.Node == "" { // Its bucket is only a guess.
			continue
		}
		end := start + cmp.Or(row.Duration, time.Millisecond)
		if retried && row.ServiceTime < 0 { // It got a 429, and its duration may be that of an unrelated search.
			end = start + time.Millisecond
		}
		open := append(slices.DeleteFunc(ends[s.bucket], func(end time.Duration) bool { return end <= start }), end)
		slices.Sort(open)
		throttled, ends[s.bucket] = throttled+max(0, len(open)-nodeLimit), open[:min(len(open), nodeLimit)]
	}
	return throttled
}

// maxDeciders is the most users that the answer blames for a high limit.
const maxDeciders = 5

// deciders returns the users who force the limit up, and the limit that everyone else needs.
//
// It leaves out the most throttled user, finds the limit again, and repeats that for up to five
// users, but never for more than half of all. If the limit falls from 30 to 12, 11 and 10, only the
// first user is named: the list ends once it explains three quarters of the whole fall. Nobody is
// named if the limit falls by less than a quarter.
func (c *count) deciders(g goal, l limits) (users []string, othersNeed int) {
	_, all := c.tally(&g.subject, l)
	needs := []int{c.need(g, l)}
	for need := needs[0]; need > 1 && len(users) < min(maxDeciders, len(all)/2); {
		_, left := c.tally(&g.subject, l.at(need-1))
		most := slices.MaxFunc(slices.Sorted(maps.Keys(left)), func(a, b string) int { return left[a].Refused - left[b].Refused })
		users, g.except = append(users, most), append(slices.Clip(g.except), most)
		if c.sharesBuckets(&g.subject) {
			c = c.without(most)
		}
		need = c.need(g, l)
		needs = append(needs, need)
	}
	least := slices.Min(needs)
	if 4*least > 3*needs[0] { // Even among equal users, chance makes one the busiest.
		return nil, needs[0]
	}
	n := slices.IndexFunc(needs, func(need int) bool { return 4*(need-least) <= needs[0]-least })
	return users[:n], needs[n]
}

// sharesBuckets reports whether a subject has searches in a bucket that is not their user's own.
func (c *count) sharesBuckets(of *subject) bool {
	return slices.ContainsFunc(c.senders, func(s sender) bool { return s.principal != "" && s.principal != s.user && of.selects(s.origin) })
}

// without returns the count of the other users' searches. Its senders are the same.
func (c *count) without(user string) *count {
	others := *c
	others.searches = slices.DeleteFunc(slices.Clone(c.searches), func(s tracedSearch) bool { return c.senders[s.sender].user == user })
	others.assignSlots()
	return &others
}

// worstMinute returns the minute in which the limits throttle the most searches of a goal. If they
// throttle none, it returns a minute that needs the highest limit. everyMinute is the smallest
// limit that meets the goal in each minute by itself.
func (c *count) worstMinute(g goal, l limits) (worst result.Minute, everyMinute int) {
	minuteOf := func(s *tracedSearch) int { return int(c.start(s) / time.Minute) }
	sent := make([]int, 1+minuteOf(&c.searches[len(c.searches)-1]))
	selected := c.selection(&g.subject)
	for i := range c.searches {
		if s := &c.searches[i]; selected[s.sender] {
			sent[minuteOf(s)]++
		}
	}
	throttled := func(l limits) []int {
		byMinute := make([]int, len(sent))
		for s := range c.throttled(&g.subject, l) {
			byMinute[minuteOf(s)]++
		}
		return byMinute
	}
	meet := func(from, to int) func(int) bool {
		return func(n int) bool {
			for i, refused := range throttled(l.at(n))[from:to] {
				if !g.met(&result.Searches{Sent: sent[from+i], Refused: refused}) {
					return false
				}
			}
			return true
		}
	}
	everyMinute = c.smallest(meet(0, len(sent)))
	now := throttled(l)
	ranked := now
	if slices.Max(now) == 0 {
		ranked = sent
		if everyMinute > 1 {
			ranked = throttled(l.at(everyMinute - 1))
		}
	}
	m := slices.Index(ranked, slices.Max(ranked))
	return result.Minute{Number: m, Sent: sent[m], Throttled: now[m], Limit: c.smallest(meet(m, m+1))}, everyMinute
}

// demands returns who and what decides each throttling goal whose searches can be counted.
func (e *explanation) demands() (all []result.Demand) {
	q, c := e.q, e.q.count
	if !e.chosen().Meets || !q.onlyNodeLimitsVary() || len(c.searches) == 0 {
		return nil
	}
	l := q.limitsOf(q.options.filled(e.chosen().file))
	for _, g := range q.goals {
		if !g.throttling() || c.inexact(&g.subject) {
			continue
		}
		d := result.Demand{Goal: g.text}
		if q.usersMadeUp || g.aboutUsers() && c.sharesBuckets(&g.subject) { // Nobody within the goal is to blame.
			d.OthersNeed = c.need(g, l)
		} else {
			d.Deciders, d.OthersNeed = c.deciders(g, l)
		}
		d.WorstMinute, d.EveryMinuteNeeds = c.worstMinute(g, l)
		all = append(all, d)
	}
	return all
}

// describeDemands names the users who decide a limit, and on request a minute in which the goal is missed.
func (e *explanation) describeDemands(demands []result.Demand, withMinute bool) (all sentences) {
	for _, d := range demands {
		g := e.q.goals[slices.IndexFunc(e.q.goals, func(g goal) bool { return g.text == d.Goal })]
		who, shared := "User "+listed(d.Deciders, "and")+" decides", e.q.count.sharesBuckets(&g.subject)
		if len(d.Deciders) > 1 {
			who = "Users " + listed(d.Deciders, "and") + " decide"
		}
		switch {
		case shared && g.aboutUsers():
			all.add("Users outside the goal also take the permits of %s; by: username would separate them.", g.described)
		case len(d.Deciders) == 0:
		case shared:
			all.add("%s the limit; everyone else needs %d without them, but they share a bucket; by: username would separate them.", who, d.OthersNeed)
		default:
			all.add("%s the limit; everyone else needs %d: %s", who, d.OthersNeed, strings.TrimPrefix(result.Command("--goal", g.without(d.Deciders)), "wlmsim "))
		}
		if m := d.WorstMinute; withMinute && !g.met(&result.Searches{Sent: m.Sent, Refused: m.Throttled}) {
			all.add("In the worst minute of %s, %dh%02dm into the trace, %s of %d searches are throttled; meeting the goal in every minute takes %d.",
				g.described, m.Number/60, m.Number%60, result.Percent(float64(m.Throttled)/float64(m.Sent)), m.Sent, d.EveryMinuteNeeds)
		}
	}
	return all
}
