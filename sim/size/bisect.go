package size

import (
	"cmp"
	"math/bits"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// chooseBisectedGroups gives a question with goals but no values to compare an axis for the node
// limit of each group that it is about.
func (q *Question) chooseBisectedGroups() {
	compared := func(a axis) bool { return len(a.values) > 1 || !strings.HasSuffix(a.path, ".shared_limit") }
	if len(q.goals) == 0 || slices.ContainsFunc(q.axes, compared) {
		return
	}
	for _, eligible := range []func(*scenario.Group) bool{
		q.harmsVictims,
		q.hasGoal,
		func(g *scenario.Group) bool { return q.count.inGroup(g.Name, "").all > 0 },
		func(*scenario.Group) bool { return true }, // so that the cause is named
	} {
		var axes []axis
		for _, g := range q.file.Groups {
			if eligible(&g) {
				axes = append(axes, axis{path: "groups." + g.Name + ".node_limit", values: []string{"1"}, limit: true})
			}
		}
		if axes != nil {
			q.axes, q.bisect = axes, true
			return
		}
	}
}

// harmsVictims reports whether a goal asks for protection, and a group's limit can restrain others
// without sharing a bucket with the victims.
func (q *Question) harmsVictims(g *scenario.Group) bool {
	if q.ownLimit || !slices.ContainsFunc(q.goals, goal.protects) {
		return false
	}
	var victims, others bool
	for _, s := range q.count.senders {
		if s.group == g.Name {
			victim := slices.ContainsFunc(q.goals, func(g goal) bool { return g.protects() && g.selects(s.origin) })
			victims, others = victims || victim, others || !victim
		}
	}
	return others && (!victims || g.By == cluster.ByUsername || g.By == cluster.ByRole)
}

// hasGoal reports whether a goal is about some searches of a group.
func (q *Question) hasGoal(group *scenario.Group) bool {
	return slices.ContainsFunc(q.goals, func(g goal) bool { return q.count.reachOf(&g.subject, group.Name).all > 0 })
}

// bisection holds the lines that have been tried under a variant.
type bisection struct {
	*runner
	variant variant
	tried   []line
}

// bisectLimits searches all node limits at once, and returns the lines that it tried, lowest first.
func (r *runner) bisectLimits(v variant) ([]line, error) {
	b := &bisection{runner: r, variant: v}
	search := b.smallest
	if r.highest {
		search = b.largest
	}
	if err := search(); err != nil {
		return nil, err
	}
	slices.SortFunc(b.tried, func(a, b line) int { return cmp.Compare(a.totalLimit(), b.totalLimit()) })
	return b.linesToShow(), nil
}

// try returns the line with these limits, and runs it if it is new.
func (b *bisection) try(limitOf func(axis int) int) (*line, error) {
	var values []string
	for i := range b.axes {
		values = append(values, strconv.Itoa(limitOf(i)))
	}
	if at := slices.IndexFunc(b.tried, func(l line) bool { return slices.Equal(l.Values, values) }); at >= 0 {
		return &b.tried[at], nil
	}
	l, err := b.newLine(values)
	if err != nil {
		return nil, err
	}
	at := len(b.tried)
	b.tried = append(b.tried, l)
	return &b.tried[at], b.run(b.tried[at:], b.variant)
}

// above returns the limit to try after one. It doubles if the goals are monotonic. They are not
// if clients retry, nor if too low and too high a limit both lose searches: then it tries every
// limit up to 32, and steps of 6% from there.
func (q *Question) above(limit int) int {
	retries := slices.ContainsFunc(q.file.Load, func(l scenario.Load) bool { return l.Retry != nil })
	twoSided := q.highest && slices.ContainsFunc(q.goals, func(g goal) bool { return g.protects() && q.threatens(g) })
	if retries || twoSided {
		return limit + max(1, limit/16)
	}
	return max(1, 2*limit)
}

// bracket encloses the limit that is being searched. high is 0 until an upper end is known.
type bracket struct{ low, high int }

func (b bracket) closed() bool { return b.high == b.low+1 }

func (q *Question) probe(b bracket) int {
	if b.high == 0 {
		return q.above(b.low)
	}
	return (b.low + b.high + 1) / 2
}

// smallest raises each limit until it is high enough, and then bisects the last step.
func (b *bisection) smallest() error {
	brackets := make([]bracket, len(b.axes))
	for open := true; open; {
		l, err := b.try(func(i int) int { return b.probe(brackets[i]) })
		if err != nil {
			return err
		}
		open = false
		for i, around := range brackets {
			switch {
			case around.closed():
				continue
			case b.highEnough(l, i):
				brackets[i].high = b.probe(around)
			default:
				brackets[i].low = b.probe(around)
			}
			open = true
		}
	}
	return nil
}

// highEnough reports whether raising the limit of an axis is pointless.
func (b *bisection) highEnough(l *line, axis int) bool {
	group := b.groupOf(b.axes[axis])
	missed := func(g goal) bool {
		return (g.protects() || b.count.reachOf(&g.subject, group).all > 0) && !g.met(l.total(g))
	}
	return !b.variant.belowFloor(l, axis) && (!b.binds(l, group) || !slices.ContainsFunc(b.goals, missed))
}

// largest raises one limit for all groups until it no longer throttles, and then bisects the step
// after the last one that protects the victims.
func (b *bisection) largest() error {
	var around bracket
	for limit, binds := 1, true; binds; limit = b.above(limit) {
		l, err := b.try(func(int) int { return limit })
		if err != nil {
			return err
		}
		binds = slices.ContainsFunc(b.axes, func(a axis) bool { return b.binds(l, b.groupOf(a)) })
		switch {
		case b.protected(l):
			around = bracket{low: limit}
		case around.high == 0:
			around.high = limit
		}
	}
	for around.high > 0 && !around.closed() {
		limit := b.probe(around)
		l, err := b.try(func(int) int { return limit })
		if err != nil {
			return err
		}
		if b.protected(l) {
			around.low = limit
		} else {
			around.high = limit
		}
	}
	return nil
}

func (q *Question) protected(l *line) bool {
	return l.failing == "" && !slices.ContainsFunc(q.goals, func(g goal) bool { return g.protects() && !g.met(l.total(g)) })
}

// binds reports whether a group's limit throttles any attempt. A retried 429 can also come from a
// full pool, but then another limit gives the same results.
func (b *bisection) binds(l *line, group string) bool {
	if l.throttles[group] {
		return true
	}
	same := func(other line) bool {
		return !slices.Equal(other.Values, l.Values) && reflect.DeepEqual(other.Groups[group], l.Groups[group])
	}
	return result.Together(l.Groups[group]).Retried429 > 0 && !slices.ContainsFunc(b.tried, same)
}

// linesToShow thins out a long search: to powers of two, the best line, and where the verdict changes.
func (b *bisection) linesToShow() (kept []line) {
	const few = 16
	best := b.choose(b.tried)
	for i, l := range b.tried {
		before, after := &b.tried[max(0, i-1)], &b.tried[min(i+1, len(b.tried)-1)]
		if len(b.tried) <= few || i == best || before.Meets != l.Meets || after.Meets != l.Meets || bits.OnesCount(uint(l.totalLimit()/len(b.axes))) == 1 {
			kept = append(kept, l)
		}
	}
	return kept
}

func (l *line) totalLimit() (sum int) {
	for _, value := range l.Values {
		sum += int(limitOf(value, true))
	}
	return sum
}
