package size

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// leaveOutUnserved removes the unserved searches from q.file and q.count. A logged search is unserved if it
// got a 502 or 503.
//
// An outage logs thousands of unserved searches, which would distort the limit in two ways. If they
// overlap, they raise the limit. And they add to the total from which a goal's percentage is taken, which
// lowers the limit.
func (q *Question) leaveOutUnserved() {
	q.asLogged, q.countAsLogged = q.file, q.count
	if !q.hasDistortion(scenario.LogUnserved) {
		return
	}
	for i, l := range q.asLogged.Load {
		if l.Trace == "" {
			continue
		}
		served := slices.DeleteFunc(slices.Clone(q.asLogged.Trace(l.Name)), func(t scenario.Traced) bool { return t.Unserved })
		q.file = q.file.WithTrace(l.Trace, served)
		if len(served) == 0 {
			// Reset the load's "via" setting. An empty trace names no node, which is invalid with "via: trace".
			q.file.Load[i].Via = scenario.Via{}
		}
	}
	q.count = countOf(q.options.filled(q.file), q.options.Seed, q.options.Down)
	q.leftOut = len(q.countAsLogged.searches) - len(q.count.searches)
}

// withUnserved returns a copy of f that has the searches with a 502 or 503 again, which [Question.leaveOutUnserved]
// has removed. Use it to check which searches reach a group or match a rule.
func (q *Question) withUnserved(f *scenario.File) *scenario.File {
	whole := *f
	if q.leftOut > 0 {
		q.serveAll(&whole)
	}
	return &whole
}

// weighUnserved adds a risk to o.risks if every search in the log got a 502 or 503, or if serving such searches
// could have made the limit miss a goal.
func (o *offer) weighUnserved(f *finding, d scenario.Distortion) {
	reason, _ := d.Describe()
	switch {
	case f.q.leftOut > 0 && len(f.q.count.searches) == 0:
		o.unservedRisk = "no search in the log was served: " + reason
	case f.unservedCouldMatter(d):
		o.unservedRisk = reason
	default:
		return
	}
	o.risks = append(o.risks, o.unservedRisk)
}

// unservedCouldMatter reports whether the chosen limit might miss a goal if the unserved searches, which got a 502
// or 503, had been served. Those searches may be a real peak that a proxy turned away, or only retries during an
// outage. The log cannot tell which, so the limit was sized without them, and may be too low.
//
// There are two ways to decide:
//
//   - If the goals can be judged from the overlap of the logged searches, the overlap is counted again with
//     the unserved searches put back. See [Question.serveAll] for their durations.
//   - Otherwise the result is false only if there is a goal, the unserved searches are too few to affect
//     it, and none of them is slow. A few slow searches could block many others.
func (f *finding) unservedCouldMatter(d scenario.Distortion) bool {
	q := f.q
	if !q.countDecidesGoals() {
		return len(q.goals) == 0 || !f.negligible(d) || q.hasSlowUnserved()
	}
	// If wlmsim import had to guess, for example the number of users, the recommended limit is the one for
	// the worst case of those guesses. That case is the last retest that has assumptions.
	offered := retest{variant{down: q.options.Down}, f.chosen()}
	for _, r := range f.retests {
		if r.assumptions != nil {
			offered = r
		}
	}
	allServed := variant{down: offered.down, changes: slices.Concat([]func(*scenario.File){q.serveAll}, offered.changes)}
	asSized, ifServed := offered.countOf(q, offered.choice), allServed.countOf(q, offered.choice)
	l := q.limitsOf(q.options.filled(offered.choice.file))
	return q.goals.any(func(g goal) bool {
		before, _ := asSized.tally(&g.subject, l)
		after, _ := ifServed.tally(&g.subject, l)
		// The limit was chosen by a simulation, so this count can narrowly miss the goal even without the searches
		// that got a 502 or 503. Blame those searches only if they make the limit throttle more searches.
		return ifServed.cannotCount(&g.subject) || (after.Refused > before.Refused && !g.met(&after))
	})
}

// hasSlowUnserved reports whether a search that got a 502 or 503 took longer than is typical of similar searches
// that were served. Even a few such searches matter: three that time out together after a minute can keep a bucket
// full while hundreds of other searches arrive.
func (q *Question) hasSlowUnserved() bool {
	for _, l := range q.asLogged.Load {
		rows := q.asLogged.Trace(l.Name)
		served := servedDurationsOf(rows)
		isSlow := func(t scenario.Traced) bool {
			if !t.Unserved {
				return false
			}
			similar := served.like(&t)
			return similar.total > 0 && t.Duration > similar.durationWeightedMean()
		}
		if slices.ContainsFunc(rows, isSlow) {
			return true
		}
	}
	return false
}

// appendLowerBoundClause appends ", so the limit is a lower bound" to the entry of o.risks about searches that got
// a 502 or 503. It leaves the risk unchanged if no limit is recommended, and in two cases in which the clause would
// be false:
//
//   - A goal is not about throttled searches, but for example about latency. A higher limit is then not
//     safer.
//   - The log is inexact, so the limit was already sized for the worst case.
func (o *offer) appendLowerBoundClause(q *Question) {
	inexact := q.hasDistortion(scenario.LogCoarseTimes) || q.hasDistortion(scenario.LogNodes) ||
		q.imported().DurationsAssumed || slices.ContainsFunc(q.file.Load, q.needsEveryNodeCase)
	if i := slices.Index(o.risks, o.unservedRisk); i >= 0 && o.values != nil && !inexact && q.goals.onlyThrottling() {
		o.risks[i] += ", so the limit is a lower bound"
	}
}

// serveAll puts the unserved searches, which got a 502 or 503, back into f. Each takes at least the typical
// duration of similar searches that were served. If its load has no served search with a duration, it gets the
// duration 0, which means unknown.
func (q *Question) serveAll(f *scenario.File) {
	for _, l := range q.asLogged.Load {
		if l.Trace == "" {
			continue
		}
		rows := slices.Clone(q.asLogged.Trace(l.Name))
		served := servedDurationsOf(rows)
		for i := range rows {
			t := &rows[i]
			if !t.Unserved {
				continue
			}
			if similar := served.like(t); similar.total > 0 {
				t.Duration = max(t.Duration, similar.durationWeightedMean())
			} else {
				t.Duration = 0
			}
		}
		*f = *f.WithTrace(l.Trace, rows)
	}
}

// similarity is a class of searches: those with this user and this index. An empty field matches any value.
type similarity struct{ user, index string }

// similaritiesOf returns the classes that a search belongs to, narrowest first: the same user and index,
// the same index, and all searches.
func similaritiesOf(t *scenario.Traced) [3]similarity {
	return [...]similarity{{t.User, t.Index}, {index: t.Index}, {}}
}

// durationSums holds the sum of some searches' durations in nanoseconds, and the sum of the squared
// durations.
type durationSums struct{ total, squares float64 }

// durationWeightedMean returns the typical duration of a search that holds a permit. If four searches take
// 3 s and 300 take 20 ms, the plain mean is 59 ms. But the four slow searches account for most of the time
// for which permits are held, so the weighted mean is 2 s.
func (s durationSums) durationWeightedMean() time.Duration { return time.Duration(s.squares / s.total) }

// servedDurations holds the durations of the searches that got no 502 or 503, grouped by [similarity].
type servedDurations map[similarity]durationSums

func servedDurationsOf(rows []scenario.Traced) servedDurations {
	served := servedDurations{}
	for i := range rows {
		t := &rows[i]
		if t.Unserved || t.Duration <= 0 {
			continue
		}
		took := float64(t.Duration)
		classes := similaritiesOf(t)
		for _, class := range slices.Compact(classes[:]) {
			sums := served[class]
			served[class] = durationSums{sums.total + took, sums.squares + took*took}
		}
	}
	return served
}

// like returns the durations of the served searches that are most similar to t. It takes the first class in
// [similaritiesOf] that has such searches, and returns the zero value if no class has any.
func (served servedDurations) like(t *scenario.Traced) durationSums {
	for _, class := range similaritiesOf(t) {
		if sums, found := served[class]; found {
			return sums
		}
	}
	return durationSums{}
}
