package size

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// offer is the limit to start from, and how far it can be trusted. The search chooses a limit for
// the file as it is. The offer allows for what the file only assumes and what its log distorts.
type offer struct {
	values  []string // There is one for each axis, or none if no limit is offered.
	assumes []string // These phrases name the worst case for which the values were chosen.
	// missing has the distortions by which the real load can be heavier than any such worst case.
	missing []scenario.Distortion
	// doubts has the distortions that could change the limit, but probably do not.
	doubts []scenario.Distortion
	// needsUsers is true if no limit is offered because it depends on an unknown number of users.
	needsUsers bool

	// The remaining fields become those of [result.Sizing].
	kind    string
	span    [][]string
	atLeast []string
}

// offer returns the safe end of all that the file allows: the highest limit for a throttling goal,
// and the lowest for a goal that protects a victim.
func (f *finding) offer() (o offer) {
	q, chosen := f.q, f.chosen()
	vague := o.sortDistortions(f)
	if len(q.goals) == 0 || !chosen.Meets {
		o.doubts = slices.Concat(vague, o.doubts)
		return o
	}
	o.allowForAssumptions(f)
	switch {
	case o.missing == nil && vague == nil:
	case q.polled() || !boundable(q, chosen):
		o.kind, o.doubts = "estimate", slices.Concat(vague, o.doubts)
	default:
		o.allowForDistortions(f, vague)
	}
	if f.perUnknownUser() {
		o.allowForUnknownUsers(f)
	}
	if len(q.axes) == 0 || chosen.Free {
		o.values = nil
	}
	return o
}

// sortDistortions fills in the offer's missing and doubts. It returns the distortions of a trace
// that has every search, but not exactly when, where or for how long it ran.
func (o *offer) sortDistortions(f *finding) (vague []scenario.Distortion) {
	for _, d := range f.q.imported().Distortions {
		switch d.Kind {
		case scenario.LogScrollPages, scenario.LogSkippedShards, scenario.LogOverlap: // The import corrected these.
		case scenario.LogMeanDurations:
			o.doubts = append(o.doubts, d)
		case scenario.LogCoarseTimes, scenario.LogNodes, scenario.LogPolled:
			vague = append(vague, d)
		default:
			o.missing = append(o.missing, d)
		}
	}
	if f.negligible(o.missing) {
		o.doubts, o.missing = append(o.doubts, o.missing...), nil
	}
	return vague
}

// negligible reports whether so few requests are distorted that the goals would hold even if each
// stood for a whole dashboard of throttled searches.
func (f *finding) negligible(all []scenario.Distortion) bool {
	const panels = 30
	affected := 0
	for _, d := range all {
		if d.Count == 0 { // The number is unknown.
			return false
		}
		affected += panels * d.Count
	}
	return !f.q.goals.any(func(g goal) bool {
		logged, _ := f.q.count.tally(&g.subject, nil)
		share, s := logged.Share(affected), *f.chosen().total(g)
		s.Refused += int(math.Ceil(share * float64(s.Sent)))
		return share > 0.01 || !g.met(&s)
	})
}

// allowForAssumptions takes the safest of the choices under other assumed users and durations.
func (o *offer) allowForAssumptions(f *finding) {
	low, high := retest{choice: f.chosen()}, retest{choice: f.chosen()}
	for _, r := range f.retests {
		if r.assumes == nil || !r.choice.Meets {
			continue
		}
		if r.choice.totalLimit() < low.choice.totalLimit() {
			low = r
		}
		if r.choice.totalLimit() > high.choice.totalLimit() {
			high = r
		}
	}
	safe := high
	if f.wantsLargest {
		safe = low
	}
	o.kind, o.values, o.assumes = "single", safe.choice.Values, slices.Clone(safe.assumes)
	if low.choice != high.choice && f.q.axes.onlyLimits() {
		o.kind, o.span = "range", [][]string{low.choice.Values, high.choice.Values}
	}
}

// boundable reports whether the question is how one node_limit throttles the searches of a trace.
// Only then can [limitBounds] tell what the distortions do to the limit.
func boundable(q *Question, chosen *candidate) bool {
	return q.axes.oneNodeLimit() && !chosen.Free &&
		!q.goals.any(func(g goal) bool { return !g.throttling() }) &&
		!slices.ContainsFunc(q.limitedGroups(chosen.file), func(g scenario.Group) bool { return g.SharedLimit > 0 }) &&
		!slices.ContainsFunc(q.file.Load, func(l scenario.Load) bool { return whyInexact(&l) != "" })
}

// allowForDistortions raises the offer to what the logged searches need if they overlap as much as
// the log allows. Nothing can be added for missing searches, so these leave only a lower bound.
func (o *offer) allowForDistortions(f *finding, vague []scenario.Distortion) {
	all, chosen := slices.Concat(o.missing, vague), f.chosen().totalLimit()
	low, high := limitBounds(f.q, all)
	low = min(low, chosen)
	if o.span != nil {
		low = min(low, int(limitRank(o.span[0][0], true)))
	}
	if offered := int(limitRank(o.values[0], true)); vague == nil || high <= offered {
		high, o.doubts = offered, slices.Concat(vague, o.doubts)
	} else {
		o.values = []string{strconv.Itoa(high)}
		for _, d := range vague {
			phrase := map[scenario.DistortionKind]string{scenario.LogNodes: oneNode, scenario.LogCoarseTimes: "the most overlap that times rounded to " + d.Time.String() + " allow"}[d.Kind]
			if !slices.Contains(o.assumes, phrase) {
				o.assumes = append(o.assumes, phrase)
			}
		}
	}
	switch {
	case o.missing != nil:
		o.kind, o.atLeast = "lower_bound", []string{strconv.Itoa(low)}
		if len(all) > 1 || all[0].Kind != scenario.LogDurations { // Only the range of assumed durations still holds.
			o.span = nil
		}
	case high > chosen || low < chosen-1:
		o.kind, o.span = "range", [][]string{{strconv.Itoa(low)}, {strconv.Itoa(high)}}
	}
}

// perUnknownUser reports whether a per-user limit is being sized, although the users are unknown.
func (f *finding) perUnknownUser() bool {
	perUser := func(g scenario.Group) bool { return g.By == cluster.ByUsername }
	return f.q.users != usersGiven && slices.ContainsFunc(f.q.limitedGroups(f.chosen().file), perUser)
}

// allowForUnknownUsers records that the offer is the whole group's limit, which no single user can
// exceed. No such bound protects a victim, because each further user gets permits of their own.
func (o *offer) allowForUnknownUsers(f *finding) {
	if f.wantsLargest {
		o.values, o.needsUsers = nil, true
		return
	}
	if !slices.Contains(o.assumes, oneUser) {
		o.assumes = slices.Insert(o.assumes, 0, oneUser)
	}
	// The search saw only one user. With enough users, a limit of 1 would do.
	switch ones := slices.Repeat([]string{"1"}, len(o.values)); {
	case f.q.users != usersMerged || !f.q.onlyNodeLimitsVary() || slices.Equal(o.values, ones):
	case o.kind == "lower_bound":
		o.atLeast, o.span = ones, nil
	case o.kind != "estimate":
		o.kind, o.span = "range", [][]string{ones, o.values}
	}
}

// limitBounds returns the limit that the goals need if the distortions hide the lightest possible
// load, and the one that they need if the logged searches overlap as much as possible.
func limitBounds(q *Question, all []scenario.Distortion) (low, high int) {
	const unknown = 1 << 40
	var coarse scenario.Distortion
	missing, multiSearches, vague := 0, 0, false
	for _, d := range all {
		switch d.Kind {
		case scenario.LogDurations:
		case scenario.LogNodes:
			vague = true
		case scenario.LogCoarseTimes:
			coarse, vague = d, true
		case scenario.LogMultiSearches:
			multiSearches += cmp.Or(d.Count, unknown)
		case scenario.LogIndirect: // One such request can run any number of searches.
			missing += unknown
		default:
			missing += cmp.Or(d.Count, unknown)
		}
	}
	if missing >= unknown && !vague { // This spares a long slow log the work below.
		return 1, 1
	}
	for _, g := range q.goals {
		logged, _ := q.count.tally(&g.subject, nil)
		meets := func(throttled, unlogged int) bool {
			return g.met(&result.Searches{Sent: logged.Sent + unlogged, Refused: throttled})
		}
		windows := windowsOf(q, &g.subject, coarse)
		// Missing searches lower the throttled percentage most if all of them are admitted. A limit
		// of n admits at most n items of a multi-search, and the log already has one of them.
		low = max(low, q.count.smallest(func(n int) bool { return meets(windows.fewestThrottled(n), missing+(n-1)*multiSearches) }))
		most, n := windows.mostThrottled(), 1
		for n < len(most) && !meets(most[n], 0) {
			n++
		}
		high = max(high, n)
	}
	return low, high
}
