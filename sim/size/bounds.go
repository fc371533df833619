package size

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// distortions are those of a log, by what they do to an answer.
type distortions struct {
	unbounded []scenario.Distortion // the real load can be heavier than the trace by any amount
	bounded   []scenario.Distortion // the trace has every search, but not exactly when or where
	possible  []scenario.Distortion // only caveats
}

func (q *Question) classifyDistortions(chosen *line) (d distortions) {
	for _, distortion := range q.imported().Distortions {
		switch distortion.Kind {
		case scenario.LogScrollPages, scenario.LogSkippedShards, scenario.LogOverlap:
		case scenario.LogUnlogged, scenario.LogMeanDurations:
			d.possible = append(d.possible, distortion)
		case scenario.LogCoarseTimes, scenario.LogNodes:
			d.bounded = append(d.bounded, distortion)
		default:
			d.unbounded = append(d.unbounded, distortion)
		}
	}
	if q.negligible(d.unbounded, chosen) {
		d.possible, d.unbounded = append(d.possible, d.unbounded...), nil
	}
	return d
}

// negligible reports whether so few requests are affected that the goals hold even if each one
// stands for a dashboard of throttled searches.
func (q *Question) negligible(all []scenario.Distortion, chosen *line) bool {
	const panels = 30
	affected := 0
	for _, d := range all {
		if d.Count == 0 {
			return false
		}
		affected += panels * d.Count
	}
	return !slices.ContainsFunc(q.goals, func(g goal) bool {
		logged, _ := q.count.tally(&g.subject, nil)
		share, s := logged.Share(affected), *chosen.total(g)
		s.Refused += int(math.Ceil(share * float64(s.Sent)))
		return share > 0.01 || !g.met(&s)
	})
}

// qualify sets the kind of an answer. If the log is distorted, it replaces the headlines with a
// lower bound or a range. The caveats are the distortions that the headlines do not name.
func (q *Question) qualify(s *result.Sizing, chosen *line, varied sensitivity) (headlines, caveats []string) {
	d, plain := q.classifyDistortions(chosen), q.headlines(chosen, varied)
	decisive := slices.Concat(d.unbounded, d.bounded)
	if len(q.goals) == 0 || !chosen.Meets {
		return plain, distortionWarnings(slices.Concat(decisive, d.possible))
	}
	headlines = q.bound(s, chosen, d)
	if headlines == nil {
		s.Kind = "single"
		if s.Range != nil {
			s.Kind = "range"
		}
		return plain, distortionWarnings(slices.Concat(decisive, d.possible))
	}
	var reasons, remedies []string
	for _, distortion := range decisive {
		reason, remedy := distortion.Describe()
		reasons, remedies = append(reasons, reason), append(remedies, remedy)
	}
	if slices.ContainsFunc(q.file.Load, q.assumesUsers) {
		reasons, remedies = append(reasons, "the users are assumed"), append(remedies, "log user names")
	}
	headlines[0] += ", because " + strings.Join(reasons, "; and ") + "."
	headlines = append(headlines, "For a better answer, "+strings.Join(slices.Compact(remedies), "; ")+".", "For the trace as imported, "+q.choice(chosen))
	return headlines, distortionWarnings(d.possible)
}

func distortionWarnings(all []scenario.Distortion) (warnings []string) {
	for _, d := range all {
		reason, remedy := d.Describe()
		warnings = append(warnings, fmt.Sprintf("Warning: %s; %s.", reason, remedy))
	}
	return warnings
}

// bound returns the headlines of a distorted log, the first without its reason, or nil if the
// chosen line stands.
func (q *Question) bound(s *result.Sizing, chosen *line, d distortions) (headlines []string) {
	if d.unbounded == nil && d.bounded == nil {
		return nil
	}
	if !q.boundable(chosen) {
		s.Kind = "estimate"
		return []string{"This is only an estimate"}
	}
	limit := chosen.totalLimit()
	low, high := q.extremes(slices.Concat(d.unbounded, d.bounded))
	low, high = min(low, limit), max(high, limit)
	if s.Range != nil {
		low, high = min(low, int(limitOf(s.Range[0][0], true))), max(high, int(limitOf(s.Range[1][0], true)))
	}
	switch {
	case d.unbounded != nil:
		s.Kind, s.AtLeast = "lower_bound", []string{strconv.Itoa(low)}
		headlines = []string{fmt.Sprintf("The log gives only a lower bound, at least node_limit %d", low)}
		if s.Range != nil && len(d.unbounded)+len(d.bounded) == 1 && d.unbounded[0].Kind == scenario.LogDurations {
			return append(headlines, fmt.Sprintf("If searches take a tenth to ten times the assumed time, the range is node_limit %s to %s.", s.Range[0][0], s.Range[1][0]))
		}
		s.Range = nil
	case high > limit || low < limit-1:
		s.Kind, s.Range = "range", [][]string{{strconv.Itoa(low)}, {strconv.Itoa(high)}}
		headlines = []string{fmt.Sprintf("The range is node_limit %d to %d", low, high)}
	}
	return headlines
}

// boundable reports whether the question is how one node_limit throttles traced searches.
func (q *Question) boundable(chosen *line) bool {
	return q.oneNodeLimit() && !chosen.Free &&
		!slices.ContainsFunc(q.goals, func(g goal) bool { return !g.throttling() }) &&
		!slices.ContainsFunc(q.sized(chosen), func(g scenario.Group) bool { return g.SharedLimit > 0 }) &&
		!slices.ContainsFunc(q.file.Load, func(l scenario.Load) bool { return whyInexact(&l) != "" })
}

// extremes returns the limit that the goals need if the distortions hide the lightest possible
// load, and the one that they need if the logged searches overlap as much as possible.
func (q *Question) extremes(all []scenario.Distortion) (low, high int) {
	var coarse scenario.Distortion
	missing, multiSearches := 0, 0
	for _, d := range all {
		const unknown = 1 << 40
		switch d.Kind {
		case scenario.LogNodes, scenario.LogDurations:
		case scenario.LogCoarseTimes:
			coarse = d
		case scenario.LogMultiSearches:
			multiSearches += cmp.Or(d.Count, unknown)
		default:
			missing += cmp.Or(d.Count, unknown)
		}
	}
	for _, g := range q.goals {
		logged, _ := q.count.tally(&g.subject, nil)
		meets := func(throttled, unlogged int) bool {
			return g.met(&result.Searches{Sent: logged.Sent + unlogged, Refused: throttled})
		}
		windows := q.windowsOf(&g.subject, coarse)
		// Missing searches can lower a percentage, if all are admitted. Of the items of a
		// multi-search, no more than the limit are.
		low = max(low, q.count.smallest(func(n int) bool { return meets(windows.fewestThrottled(n), missing+(n-1)*multiSearches) }))
		most, n := windows.mostThrottled(), 1
		for n < len(most) && !meets(most[n], 0) {
			n++
		}
		high = max(high, n)
	}
	return low, high
}
