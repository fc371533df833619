package size

import (
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/result"
)

// smallest returns the smallest node_limit that is enough. Limits are nested, so it can bisect.
func (c *count) smallest(enough func(nodeLimit int) bool) int {
	return 1 + sort.Search(c.deepest-1, func(i int) bool { return enough(i + 1) })
}

// need returns the smallest node_limit that meets a throttling goal over the whole trace.
func (c *count) need(g goal, l limits) int {
	return c.smallest(func(n int) bool {
		total, _ := c.tally(&g.subject, l.at(n))
		return g.met(&total)
	})
}

// maxDeciders bounds the users who are named as deciding a limit.
const maxDeciders = 5

// deciders leaves out the most throttled users one by one, at most half of all. It returns the
// fewest whose absence gives three quarters of the resulting drop, and what the others need. It names
// nobody if the limit drops by less than a quarter.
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
	if 4*least > 3*needs[0] { // among equal users, chance makes one the busiest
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
	others.searches = slices.DeleteFunc(slices.Clone(c.searches), func(s search) bool { return c.senders[s.sender].user == user })
	others.assignSlots()
	return &others
}

// worstMinute returns the minute in which the limits throttle most searches of a goal, or else one
// that needs the highest limit, and the limit at which every minute meets the goal.
func (c *count) worstMinute(g goal, l limits) (worst result.Minute, everyMinute int) {
	minuteOf := func(s *search) int { return int(c.start(s) / time.Minute) }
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

// demands reports who and what decides each throttling goal, as far as a trace can tell.
func (q *Question) demands(chosen *line) (all []result.Demand, summary, caveats []string) {
	if !chosen.Meets || !q.onlyNodeLimitsVary() || len(q.count.searches) == 0 {
		return nil, nil, nil
	}
	l := q.limitsOf(q.profiled(chosen.file))
	for _, g := range q.goals {
		if !g.throttling() {
			continue
		}
		if why := q.count.whyInexact(&g.subject); why != "" {
			caveats = append(caveats, fmt.Sprintf("The worst minute of %s and who decides its limit cannot be counted, because %s.", g.described, why))
			continue
		}
		d := result.Demand{Goal: g.text}
		switch {
		case q.usersMadeUp():
			d.OthersNeed = q.count.need(g, l)
		case g.aboutUsers() && q.count.sharesBuckets(&g.subject):
			d.OthersNeed = q.count.need(g, l)
			summary = append(summary, fmt.Sprintf("Users outside the goal also take the permits of %s; by: username would separate them.", g.described))
		default:
			d.Deciders, d.OthersNeed = q.count.deciders(g, l)
			summary = append(summary, q.count.explainDeciders(g, &d)...)
		}
		d.WorstMinute, d.EveryMinuteNeeds = q.count.worstMinute(g, l)
		all, summary = append(all, d), append(summary, q.count.explainWorstMinute(g, &d)...)
	}
	return all, summary, caveats
}

// usersMadeUp reports whether wlmsim import dealt the searches of a log without users out at random.
func (q *Question) usersMadeUp() bool {
	return q.imported().UsersAssumed && slices.ContainsFunc(q.count.senders, func(s sender) bool { return strings.HasPrefix(s.user, "assumed-") })
}

func (c *count) explainDeciders(g goal, d *result.Demand) (words []string) {
	_, users := c.tally(&g.subject, nil)
	switch n := len(d.Deciders); {
	case n > 0:
		who := fmt.Sprintf("User %s decides", d.Deciders[0])
		if n > 1 {
			who = fmt.Sprintf("Users %s decide", listed(d.Deciders, "and"))
		}
		how := ": " + strings.TrimPrefix(result.Command("--goal", g.without(d.Deciders)), "wlmsim ")
		if c.sharesBuckets(&g.subject) {
			how = " without them, but they share a bucket; by: username would separate them."
		}
		words = append(words, fmt.Sprintf("%s the limit; everyone else needs %d%s", who, d.OthersNeed, how))
	case d.OthersNeed > 1 && len(users) > 1:
		words = append(words, fmt.Sprintf("No single user decides the limit of %s.", g.described))
	}
	return words
}

func (c *count) explainWorstMinute(g goal, d *result.Demand) []string {
	if c.start(&c.searches[len(c.searches)-1]) < time.Minute {
		return nil
	}
	m := d.WorstMinute
	text := fmt.Sprintf("The worst minute of %s, %dh%02dm into the trace, needs node_limit %d: %s of its %d searches are throttled.",
		g.described, m.Number/60, m.Number%60, m.Limit, result.Percent(float64(m.Throttled)/float64(max(1, m.Sent))), m.Sent)
	if d.EveryMinuteNeeds > m.Limit {
		text += fmt.Sprintf(" Meeting the goal in every minute takes %d.", d.EveryMinuteNeeds)
	}
	return []string{text}
}
