package size

import (
	"cmp"
	"math/bits"
	"reflect"
	"slices"
	"strconv"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// bisection searches for node limits under one variant, and remembers the candidates that it ran.
type bisection struct {
	*limitSearch
	variant variant
	tried   []candidate
}

// bisect searches for the node limits of all axes at once. It returns the candidates that are
// worth a row in the table, the lowest first.
func (s *limitSearch) bisect(v variant) ([]candidate, error) {
	b := &bisection{limitSearch: s, variant: v}
	search := b.findSmallest
	if s.wantsLargest {
		search = b.findLargest
	}
	if err := search(); err != nil {
		return nil, err
	}
	slices.SortFunc(b.tried, func(a, b candidate) int { return cmp.Compare(a.totalLimit(), b.totalLimit()) })
	return b.thinOut(), nil
}

// try returns the candidate with the given limit on each axis. It runs each candidate only once.
func (b *bisection) try(limitOf func(axis int) int) (*candidate, error) {
	var values []string
	for i := range b.q.axes {
		values = append(values, strconv.Itoa(limitOf(i)))
	}
	if at := slices.IndexFunc(b.tried, func(c candidate) bool { return slices.Equal(c.Values, values) }); at >= 0 {
		return &b.tried[at], nil
	}
	c, err := b.q.newCandidate(values)
	if err != nil {
		return nil, err
	}
	at := len(b.tried)
	b.tried = append(b.tried, c)
	return &b.tried[at], b.run(b.tried[at:], b.variant)
}

// stepUp returns the next higher limit to try, which is normally twice as high. Doubling could skip
// the answer if a limit can fail between two that pass, or pass between two that fail. That happens
// if clients retry, or if both too low and too high a limit lose searches. Then stepUp visits every
// limit up to 32, and takes steps of 6% from there.
func (b *bisection) stepUp(limit int) int {
	retries := slices.ContainsFunc(b.q.file.Load, func(l scenario.Load) bool { return l.Retry != nil })
	twoSided := b.wantsLargest && b.q.goals.any(func(g goal) bool { return g.protects() && b.endangeredByLowLimit(g) })
	if retries || twoSided {
		return limit + max(1, limit/16)
	}
	return max(1, 2*limit)
}

// bracket holds the two nearest limits that were tried on either side of the point where the
// verdict changes. high is 0 until a limit above that point has been found.
type bracket struct{ low, high int }

func (b bracket) closed() bool { return b.high == b.low+1 }

// next returns the limit that narrows a bracket, or that may give it an upper end.
func (b *bisection) next(around bracket) int {
	if around.high == 0 {
		return b.stepUp(around.low)
	}
	return (around.low + around.high + 1) / 2
}

// findSmallest raises each group's limit until it is high enough, and then bisects the last step.
func (b *bisection) findSmallest() error {
	brackets := make([]bracket, len(b.q.axes))
	for open := true; open; {
		c, err := b.try(func(i int) int { return b.next(brackets[i]) })
		if err != nil {
			return err
		}
		open = false
		for i, around := range brackets {
			switch {
			case around.closed():
				continue
			case b.highEnough(c, i):
				brackets[i].high = b.next(around)
			default:
				brackets[i].low = b.next(around)
			}
			open = true
		}
	}
	return nil
}

// highEnough reports whether raising the limit of an axis is pointless, because the limit throttles
// nothing or the goals that it can affect are met.
func (b *bisection) highEnough(c *candidate, axis int) bool {
	group := b.q.axes[axis].group(b.q.file)
	missed := func(g goal) bool {
		return (g.protects() || b.q.count.reachOf(&g.subject, group).all > 0) && c.misses(g)
	}
	return !b.variant.belowFloor(c, axis) && (!b.throttlesAny(c, group) || !b.q.goals.any(missed))
}

// findLargest gives all groups the same limit, and raises it until it no longer throttles. It then
// bisects the step after the last limit that protected the victims.
func (b *bisection) findLargest() error {
	var around bracket
	for limit, throttles := 1, true; throttles; limit = b.stepUp(limit) {
		c, err := b.try(func(int) int { return limit })
		if err != nil {
			return err
		}
		throttles = slices.ContainsFunc(b.q.axes, func(a axis) bool { return b.throttlesAny(c, a.group(b.q.file)) })
		switch {
		case b.protectsVictims(c):
			around = bracket{low: limit}
		case around.high == 0:
			around.high = limit
		}
	}
	for around.high > 0 && !around.closed() {
		limit := b.next(around)
		c, err := b.try(func(int) int { return limit })
		if err != nil {
			return err
		}
		if b.protectsVictims(c) {
			around.low = limit
		} else {
			around.high = limit
		}
	}
	return nil
}

func (b *bisection) protectsVictims(c *candidate) bool {
	return c.failing == "" && !b.q.goals.any(func(g goal) bool { return g.protects() && c.misses(g) })
}

// throttlesAny reports whether a group's limit throttled any attempt, even one whose retry succeeded.
// The results do not say whether a retried 429 came from the limit or from a full pool. If another
// limit gave exactly the same results, it came from the pool.
func (b *bisection) throttlesAny(c *candidate, group string) bool {
	if c.throttles[group] {
		return true
	}
	same := func(other candidate) bool {
		return !slices.Equal(other.Values, c.Values) && reflect.DeepEqual(other.Groups[group], c.Groups[group])
	}
	return result.Together(c.Groups[group]).Retried429 > 0 && !slices.ContainsFunc(b.tried, same)
}

// thinOut shortens a long list of candidates. It keeps the powers of two, the best candidate, and
// those next to a change of the verdict.
func (b *bisection) thinOut() (kept []candidate) {
	const few = 16
	best := b.choose(b.tried)
	for i, c := range b.tried {
		before, after := &b.tried[max(0, i-1)], &b.tried[min(i+1, len(b.tried)-1)]
		powerOfTwo := bits.OnesCount(uint(c.totalLimit()/len(b.q.axes))) == 1
		if len(b.tried) <= few || i == best || before.Meets != c.Meets || after.Meets != c.Meets || powerOfTwo {
			kept = append(kept, c)
		}
	}
	return kept
}
