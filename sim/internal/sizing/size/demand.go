package size

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// smallestLimit returns the smallest node_limit for which enough returns true. If there is none, it returns the
// smallest limit that throttles nothing.
//
// It uses a binary search, which assumes that a higher node_limit admits every search that a lower one admits. That
// holds unless the group also has a shared_limit. A higher node_limit can then leave a shared permit free for a
// long search, which keeps out many short ones. In that case the result may not be the smallest limit.
func (c *inFlightCount) smallestLimit(enough func(nodeLimit int) bool) int {
	return 1 + sort.Search(c.maxSlot-1, func(i int) bool { return enough(i + 1) })
}

// neededLimit returns the smallest node_limit under which the logged searches meet a goal on throttled
// searches. It gives that limit to every group that is being sized, and takes all other limits from l.
// If no limit meets the goal, it returns the smallest one that throttles nothing.
func (c *inFlightCount) neededLimit(g goal, l limits) int {
	return c.smallestLimit(func(n int) bool {
		total, _ := c.tally(&g.subject, l.withNodeLimit(n))
		return g.met(&total)
	})
}

// lowerBound returns a node_limit that a group needs at the very least, even though searches are
// missing from its log. The logged times, nodes and users must be exact.
//
// It assumes the best case for a goal such as "throttled < 2%": the missing searches are admitted,
// which enlarges the total, and as few logged searches as possible are throttled.
//
// An _msearch is logged as one search, so its other searches are missing. They all start together with
// the logged one, so a limit of n admits at most n-1 of them.
func (q *Question) lowerBound(group string) int {
	// This stands for an unknown number of missing searches. It is large enough to meet any goal that
	// allows some throttling.
	const unknown = 1 << 40
	missing, multiSearches := 0, 0
	for _, d := range q.imported().Distortions {
		switch d.Kind {
		case scenario.LogDurations, scenario.LogMeanDurations, scenario.LogScrollPages,
			scenario.LogSkippedShards, scenario.LogOverlap:
			// These defects of a log leave no search out.
		case scenario.LogMultiSearches:
			multiSearches += cmp.Or(d.Count, unknown)
		case scenario.LogIndirect:
			// A request that searches indirectly, such as an SQL query, can run any number of searches.
			missing += unknown
		default:
			missing += cmp.Or(d.Count, unknown)
		}
	}
	return q.count.smallestLimit(func(n int) bool {
		return !q.goals.any(func(g goal) bool {
			logged, _ := q.count.tally(&g.subject, nil)
			return !g.met(&result.Searches{
				Sent:    logged.Sent + missing + (n-1)*multiSearches,
				Refused: q.fewestThrottled(&g.subject, group, n),
			})
		})
	})
}

// fewestThrottled returns a lower bound on how many logged searches a group's node_limit throttles. The
// bound holds even if searches are missing from the log. Only the searches that the filter "of" selects
// are counted.
//
// Simply replaying the log would not give such a bound. A missing search could get one long search
// throttled, which would make room for many short ones. So whenever the limit is exceeded, this
// function throttles the in-flight search that ends last. That choice admits the most searches.
func (q *Question) fewestThrottled(of *subject, group string, nodeLimit int) (throttled int) {
	c := q.count
	ends := map[int32][]time.Duration{}
	mayBorrow := q.loadsWithBorrowedDurations()
	// A limit of 0 throttles every search to which the group's limit applies, so this visits them all.
	c.eachThrottled(of, limits{group: {}}, func(s *tracedSearch) {
		row, start := &c.senders[s.sender].rows[s.row], c.start(s)
		// Skip a search whose node the log does not name, because it may not have competed with the others for
		// permits.
		if row.Node == "" {
			return
		}
		end := start + cmp.Or(row.Duration, time.Millisecond)
		// This search's duration may have been copied from another search; see
		// [Question.loadsWithBorrowedDurations]. Such a duration could be too long for a lower bound, so assume
		// only 1 ms.
		if row.ServiceTime < 0 && mayBorrow[c.senders[s.sender].spec.Name] {
			end = start + time.Millisecond
		}
		open := append(slices.DeleteFunc(ends[s.bucket], func(end time.Duration) bool { return end <= start }), end)
		slices.Sort(open)
		throttled += max(0, len(open)-nodeLimit)
		ends[s.bucket] = open[:min(len(open), nodeLimit)]
	})
	return throttled
}

// loadsWithBorrowedDurations tells for each load whether a search without a service time may have a duration that
// is not its own.
//
// wlmsim import gives a search that got a 429 the duration of its presumed retry, and marks that search by leaving
// out its service time. Version 0.8.0 used the same mark for a search that got a 502 or 503. A log that is replayed
// without an import is different: all its durations are real, and its searches have no service time unless the log
// has a column for that.
func (q *Question) loadsWithBorrowedDurations() map[string]bool {
	hasServiceTime := func(row scenario.Traced) bool { return row.ServiceTime >= 0 }
	loads := map[string]bool{}
	for _, l := range q.file.Load {
		loads[l.Name] = q.hasDistortion(scenario.LogRetries) || slices.ContainsFunc(q.file.Trace(l.Name), hasServiceTime)
	}
	return loads
}

// maxDeciders is the most users that the output names as the cause of a high limit.
const maxDeciders = 5

// deciders returns the few heavy users who drive up the node_limit that the goal g needs. It also
// returns the limit that would be enough for everyone else.
//
// It removes users one by one, and recalculates the needed limit each time. The next to go is the user
// who would be throttled most if the limit were one lower. At most five users are removed, and at most
// half of all users.
//
// It returns only the first users, who together cause three quarters of the limit's drop. If the limit
// drops from 30 to 12, 11 and 10, that is just the first user. If it drops by less than a quarter in
// all, no user is returned.
func (c *inFlightCount) deciders(g goal, l limits) (users []string, othersNeed int) {
	_, all := c.tally(&g.subject, l)
	needs := []int{c.neededLimit(g, l)}
	for need := needs[0]; need > 1 && len(users) < min(maxDeciders, len(all)/2); {
		_, left := c.tally(&g.subject, l.withNodeLimit(need-1))
		most := slices.MaxFunc(slices.Sorted(maps.Keys(left)), func(a, b string) int {
			return result.Together(left[a]).Refused - result.Together(left[b]).Refused
		})
		users = append(users, most)
		g.except = append(slices.Clip(g.except), most)
		if c.whyShared(&g.subject) != "" {
			c = c.without(most)
		}
		need = c.neededLimit(g, l)
		needs = append(needs, need)
	}
	least := slices.Min(needs)
	// Name no user if removing the busiest users lowers the limit by less than a quarter. Such a drop proves
	// nothing, because even among equal users, chance makes one the busiest.
	if 4*least > 3*needs[0] {
		return nil, needs[0]
	}
	n := slices.IndexFunc(needs, func(need int) bool { return 4*(need-least) <= needs[0]-least })
	return users[:n], needs[n]
}

// whyShared tells whether different users can compete for the permits of the searches that the filter "of" selects.
// It returns "" if they cannot, and otherwise a clause for the user. There are two causes:
//
//   - The group is limited as a whole or per role.
//   - The group is limited per user, but the profile's throttle counts several users under the same name.
func (c *inFlightCount) whyShared(of *subject) string {
	firstUser, merged := map[int32]string{}, map[int32]bool{} // The keys are [sender].account.
	for _, s := range c.senders {
		if first, seen := firstUser[s.account]; !seen {
			firstUser[s.account] = s.user
		} else if first != s.user {
			merged[s.account] = true
		}
	}
	for _, s := range c.senders {
		switch {
		case s.principal == "" || !of.selects(s.origin):
		case !s.perUser && s.principal != s.user:
			return "by: username would separate them"
		case s.perUser && merged[s.account]:
			return fmt.Sprintf("this profile charges them all as %q", s.principal)
		}
	}
	return ""
}

// without returns a copy of c as it would be if one user had sent no searches. The user stays in
// c.senders, so that indices into that list remain valid.
func (c *inFlightCount) without(user string) *inFlightCount {
	others := *c
	others.searches = slices.DeleteFunc(slices.Clone(c.searches), func(s tracedSearch) bool {
		return c.senders[s.sender].user == user
	})
	others.assignSlots()
	return &others
}

// worstMinute returns the minute of the log in which the limits l throttle the most searches. It counts
// only the searches that the goal g is about. If none is throttled, it ranks the minutes under the
// highest node_limit that misses the goal in some minute. If there is no such limit, it returns the
// minute with the most searches.
//
// everyMinute is the smallest node_limit that meets the goal in each single minute, and not only over
// the whole log.
func (c *inFlightCount) worstMinute(g goal, l limits) (worst result.Minute, everyMinute int) {
	minuteOf := func(s *tracedSearch) int { return int(c.start(s) / time.Minute) }
	sent := make([]int, 1+minuteOf(&c.searches[len(c.searches)-1]))
	selected := c.selectedSenders(&g.subject)
	for i := range c.searches {
		if s := &c.searches[i]; selected[s.sender] && g.period.covers(c.start(s)) {
			sent[minuteOf(s)]++
		}
	}

	throttledByMinute := func(l limits) []int {
		byMinute := make([]int, len(sent))
		c.eachThrottled(&g.subject, l, func(s *tracedSearch) { byMinute[minuteOf(s)]++ })
		return byMinute
	}
	meetsInMinutes := func(from, to int) func(int) bool {
		return func(n int) bool {
			for i, throttled := range throttledByMinute(l.withNodeLimit(n))[from:to] {
				if !g.met(&result.Searches{Sent: sent[from+i], Refused: throttled}) {
					return false
				}
			}
			return true
		}
	}
	everyMinute = c.smallestLimit(meetsInMinutes(0, len(sent)))

	current := throttledByMinute(l)
	ranked := current
	if slices.Max(current) == 0 {
		ranked = sent
		if everyMinute > 1 {
			ranked = throttledByMinute(l.withNodeLimit(everyMinute - 1))
		}
	}

	m := slices.Index(ranked, slices.Max(ranked))
	return result.Minute{
		Number:    m,
		Sent:      sent[m],
		Throttled: current[m],
		Limit:     c.smallestLimit(meetsInMinutes(m, m+1)),
	}, everyMinute
}

// demands finds the users and the minute of the log that drive up the limit. It returns one entry for
// each goal such as logs.throttled < 2%, provided that the goal can be checked from logged durations
// alone.
//
// It returns nil if the chosen limit misses the goals, or if the user compares anything other than one group's
// node_limit with --set.
func (e *explanation) demands() (all []result.Demand) {
	q, c := e.q, e.q.count
	if !e.chosen().Meets || e.whyWithheld != "" || !q.onlyNodeLimitsVary() || len(c.searches) == 0 {
		return nil
	}
	l := q.limitsOf(q.options.filled(e.chosen().file))
	for _, g := range q.goals {
		if !g.boundsThrottling() || c.cannotCount(&g.subject) {
			continue
		}
		d := result.Demand{Goal: g.text}
		// No user is blamed for the high limit in two cases:
		//   - wlmsim import made the users up.
		//   - The goal is about certain users only, but other users compete for the same permits.
		if q.usersMadeUp || g.aboutUsers() && c.whyShared(&g.subject) != "" {
			d.OthersNeed = c.neededLimit(g, l)
		} else {
			d.Deciders, d.OthersNeed = c.deciders(g, l)
		}
		d.WorstMinute, d.EveryMinuteNeeds = c.worstMinute(g, l)
		all = append(all, d)
	}
	return all
}

// isExact reports whether the scenario has exactly the real searches, as far as is known: no worst case had to be
// tried, clients that pick nodes at random need no higher limit, and there is no risk, warning or doubt. Only then
// does a limit that was calculated for the unchanged scenario, such as [result.Demand].OthersNeed, hold on the real
// cluster.
func (e *explanation) isExact() bool {
	hasWorstCase := slices.ContainsFunc(e.retests, func(r retest) bool { return r.assumptions != nil })
	imported := e.q.imported()
	return !hasWorstCase && e.offer.risks == nil && e.independent == nil && len(imported.Warnings)+len(imported.Doubts) == 0
}

// describeDemands returns sentences that name the users who drive the limit up. If withMinute is true,
// it adds a sentence on the minute of the log with the most throttled searches. That sentence is left
// out if even this minute meets the goal.
func (e *explanation) describeDemands(demands []result.Demand, withMinute bool) (all sentences) {
	for _, d := range demands {
		g := e.q.goals[slices.IndexFunc(e.q.goals, func(g goal) bool { return g.text == d.Goal })]
		who := "User " + joinWords(d.Deciders, "and") + " needs the highest limit"
		whyShared := e.q.count.whyShared(&g.subject)
		if len(d.Deciders) > 1 {
			who = "Users " + joinWords(d.Deciders, "and") + " need the highest limits"
		}
		goalOfOthers := strings.TrimPrefix(result.Command("--goal", g.without(d.Deciders)), "wlmsim ")
		switch {
		case whyShared != "" && g.aboutUsers():
			all.add("Users outside the goal also take the permits of %s; %s.", g.description, whyShared)
		case len(d.Deciders) == 0:
		case whyShared != "" && !e.isExact():
			all.add("%s, and everyone else shares a bucket with them; %s.", who, whyShared)
		case !e.isExact():
			all.add("%s. To size a limit for everyone else, use %s", who, goalOfOthers)
		case whyShared != "":
			all.add("%s. Without them, a limit of %d would be enough for everyone else, but they share a bucket; %s.",
				who, d.OthersNeed, whyShared)
		default:
			all.add("%s. A limit of %d is enough for everyone else. To get a full recommendation for those others, use %s",
				who, d.OthersNeed, goalOfOthers)
		}
		if m := d.WorstMinute; withMinute && !g.met(&result.Searches{Sent: m.Sent, Refused: m.Throttled}) {
			all.add("In the worst minute of %s, %dh%02dm into the trace, %s of %d searches are throttled; meeting the goal in every minute takes %d.",
				g.description, m.Number/60, m.Number%60,
				result.Percent(float64(m.Throttled)/float64(m.Sent)), m.Sent, d.EveryMinuteNeeds)
		}
	}
	return all
}
