package size

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// line is a choice of values.
type line struct {
	result.Line
	set       []string
	file      *scenario.File
	inert     error           // why its limits do not apply
	failing   string          // says whose searches mostly fail, if any do
	throttles map[string]bool // by group, in a run or in the count
	sampled   bool            // only a period was simulated
	traffic   traffic         // of the chosen line only
}

// outcome is a run with the searches of the goals about users, by their subject's name.
type outcome struct {
	*result.Result
	selected map[string]result.Searches
}

func (l *line) sumUp(runs []outcome) {
	l.Line = result.Line{Values: l.Values, Free: l.Free, Loads: map[string][]result.Searches{}, Groups: map[string][]result.Searches{}, Selected: map[string][]result.Searches{}}
	l.throttles = map[string]bool{}
	users := map[string]result.Searches{}
	byUser := map[string][]result.Searches{}
	for _, r := range runs {
		l.Busy += r.Busy / float64(len(runs))
		for name, s := range r.Loads {
			l.Loads[name] = append(l.Loads[name], s)
		}
		for _, g := range l.file.Groups { // also those without searches in this run
			l.Groups[g.Name] = append(l.Groups[g.Name], r.Groups[g.Name].Searches)
			l.throttles[g.Name] = l.throttles[g.Name] || r.Groups[g.Name].Searches.Refused > 0
		}
		for name, s := range r.selected {
			l.Selected[name] = append(l.Selected[name], s)
		}
		for name, s := range r.Users {
			byUser[name] = append(byUser[name], s)
		}
	}
	for name, all := range byUser {
		users[name] = result.Together(all)
	}
	l.rank(users)
}

// rank keeps the most throttled users.
func (l *line) rank(users map[string]result.Searches) {
	l.Users = []result.User{}
	for name, s := range users {
		l.Users = append(l.Users, result.User{Name: name, Searches: s})
	}
	share := func(u *result.User) float64 { return u.Share(u.Refused) }
	slices.SortFunc(l.Users, func(a, b result.User) int {
		return cmp.Or(cmp.Compare(share(&b), share(&a)), cmp.Compare(a.Name, b.Name))
	})
	if n := len(l.Users); n > 0 {
		l.Median = share(&l.Users[n/2])
		l.Users = slices.Clone(l.Users[:min(n, result.MaxUsers)])
	}
}

// recount adds what a line's limits throttle in the whole trace, where the count is exact.
func (q *Question) recount(l *line, c *count, f *scenario.File) {
	throttled := c.throttledBySender(q.limitsOf(f))
	l.Counted = map[string]result.Searches{}
	record := func(s subject) (throttles bool) {
		delete(l.Counted, s.name) // a load hides a group
		if c.whyInexact(&s) != "" {
			return false
		}
		l.Counted[s.name], _ = c.sum(&s, throttled)
		return l.Counted[s.name].Refused > 0
	}
	for _, g := range f.Groups {
		if q.asks(&g) && record(groupSubject(g.Name)) {
			l.throttles[g.Name] = true
		}
	}
	for _, spec := range f.Load {
		record(subject{origin: origin{load: spec.Name}, name: spec.Name})
	}
	for _, g := range q.goals {
		record(g.subject)
	}
	if all := (&subject{}); l.sampled && c.whyInexact(all) == "" {
		_, users := c.sum(all, throttled)
		l.rank(users)
	}
}

// judged returns the runs by which a goal is judged. For a goal about throttling, the count of the
// whole trace replaces a sample, and overrules a simulation that meets the goal when it does not.
func (l *line) judged(g goal) []result.Searches {
	runs := l.Runs(g.name)
	if counted, ok := l.Counted[g.name]; ok && g.throttling() && (l.sampled || !g.met(&counted)) {
		return slices.Repeat([]result.Searches{counted}, len(runs))
	}
	return runs
}

// total returns the searches of a goal in all runs together.
func (l *line) total(g goal) *result.Searches { return new(result.Together(l.judged(g))) }

// whyFailing says whose searches mostly fail: those of a goal, or of a group that is being sized.
func (q *Question) whyFailing(l *line) (why string) {
	for _, g := range q.goals {
		if l.total(g).Sent == 0 {
			return "there are no searches in " + g.described
		}
		why = cmp.Or(why, mostlyFailing(result.Together(l.Runs(g.name)), g.described))
	}
	for _, g := range l.file.Groups {
		if len(q.goals) > 0 && q.limits() && q.asks(&g) {
			why = cmp.Or(why, mostlyFailing(result.Together(l.Groups[g.Name]), fmt.Sprintf("group %q", g.Name)))
		}
	}
	return why
}

func mostlyFailing(s result.Searches, subject string) string {
	lost := s.Failed + s.GaveUp
	if lost <= s.Served {
		return ""
	}
	return fmt.Sprintf("%s of the admitted searches in %s are rejected, fail or time out", result.Percent(float64(lost)/float64(s.Sent-s.Refused)), subject)
}

// judge compares a line with the goals.
func (q *Question) judge(l *line, v variant) {
	l.failing = q.whyFailing(l)
	if l.failing != "" || l.inert != nil {
		return
	}
	for i := range l.Values {
		if v.belowFloor(l, i) {
			return
		}
	}
	l.Meets = !slices.ContainsFunc(q.goals, func(g goal) bool { return !g.met(l.total(g)) })
	for i := range v.runs {
		if !slices.ContainsFunc(q.goals, func(g goal) bool { return !g.met(&l.judged(g)[i]) }) {
			l.Met++
		}
	}
}

// incomplete says in brackets how many of a line's searches failed or were served without some shards, if any.
func (l *line) incomplete() string {
	var all result.Searches
	for _, runs := range l.Loads {
		s := result.Together(runs)
		all = result.Together([]result.Searches{all, s})
	}
	if all.Failed > all.Partial && l.failing == "" {
		return fmt.Sprintf(" (%s of the searches then fail)", result.Percent(all.Share(all.Failed)))
	}
	if all.Partial == 0 {
		return ""
	}
	return fmt.Sprintf(" (%s of the searches then return partial results)", result.Percent(all.Share(all.Partial)))
}
