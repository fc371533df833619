package size

import (
	"math"
	"slices"
	"strconv"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// offer is the limit to start from, and how far it can be trusted. The search chooses a limit for
// the file as it is. The offer allows for what the file only assumes and what its log distorts.
type offer struct {
	values  []string // There is one for each axis, or none if no limit is offered.
	assumes []string // These phrases name the worst case for which the values were chosen.
	// risks are the reasons why even that worst case may be too mild, such as missing searches.
	risks []string
	// caveats are the other things that are wrong with the log. The headline does not mention them.
	caveats []string
	// needsUsers is true if no limit is offered because it depends on an unknown number of users.
	needsUsers bool

	// These three become Kind, Range and AtLeast in the result.
	kind    string
	ends    [][]string
	atLeast []string
}

// offer returns the safe end of all that the file allows: the highest limit for a throttling goal,
// and the lowest for a goal that protects a victim.
func (f *finding) offer() (o offer) {
	q := f.q
	o.weighDistortions(f)
	if len(q.goals) == 0 || !f.chosen().Meets {
		return o
	}
	low, high := o.takeSafeEnd(f)
	o.classify(f, low, high)
	switch {
	case len(q.axes) == 0 || f.chosen().Free || f.needsNoLimit():
		o.values = nil
	case f.perUnknownUser() && f.wantsLargest:
		// Each further user gets permits of their own, so no per-user limit is sure to protect a victim.
		o.values, o.kind, o.needsUsers = nil, "", true
	case f.perUnknownUser() && !slices.Contains(o.assumes, oneUser):
		// This is the whole group's limit, which no single user can exceed.
		o.assumes = slices.Insert(o.assumes, 0, oneUser)
	}
	return o
}

// needsNoLimit reports whether the search was for a limit that protects a victim who is not harmed.
func (f *finding) needsNoLimit() bool { return f.wantsLargest && f.unlimited().Meets }

// perUnknownUser reports whether a per-user limit is being sized, although the users are unknown.
func (f *finding) perUnknownUser() bool {
	perUser := func(g scenario.Group) bool { return g.By == cluster.ByUsername }
	return f.q.users != usersGiven && slices.ContainsFunc(f.q.limitedGroups(f.chosen().file), perUser)
}

// weighDistortions makes each distortion of the log a risk or a caveat, unless the import has
// corrected it or a variant covers it.
func (o *offer) weighDistortions(f *finding) {
	q := f.q
	for _, d := range q.imported().Distortions {
		reason, remedy := d.Describe()
		covered := (d.Kind == scenario.LogNodes || d.Kind == scenario.LogCoarseTimes) && q.goals.onlyThrottling() ||
			d.Kind == scenario.LogDurations && q.imported().DurationsAssumed
		switch {
		case remedy == "": // The import has corrected it.
		case covered || d.Kind == scenario.LogPolled || d.Kind == scenario.LogMeanDurations || f.negligible(d):
			o.caveats = append(o.caveats, reason)
		default:
			o.risks = append(o.risks, reason)
		}
	}
}

// negligible reports whether a distortion affects so few requests that the goals would hold even if
// each stood for a whole dashboard of throttled searches. A count of 0 means that it is unknown.
func (f *finding) negligible(d scenario.Distortion) bool {
	const panels = 30
	return d.Count > 0 && !f.q.goals.any(func(g goal) bool {
		logged, _ := f.q.count.tally(&g.subject, nil)
		share, s := logged.Share(panels*d.Count), *f.chosen().total(g)
		s.Refused += int(math.Ceil(share * float64(s.Sent)))
		return share > 0.01 || !g.met(&s)
	})
}

// takeSafeEnd compares the choices under all assumptions, and offers the safest. It returns the
// values of the lowest and the highest choice.
func (o *offer) takeSafeEnd(f *finding) (lowest, highest []string) {
	low, high := retest{choice: f.chosen()}, retest{choice: f.chosen()}
	for _, r := range f.retests {
		if r.assumes == nil {
			continue
		}
		if !r.choice.Meets {
			o.risks = append(o.risks, "no value tried is enough with "+listed(r.assumes, "and"))
			continue
		}
		// The worst case comes last and wins a tie, so that the offer names all that it covers.
		if r.choice.totalLimit() <= low.choice.totalLimit() {
			low = r
		}
		if r.choice.totalLimit() >= high.choice.totalLimit() {
			high = r
		}
	}
	safe := high
	if f.wantsLargest {
		safe = low
	}
	o.values, o.assumes = safe.choice.Values, slices.Clone(safe.assumes)
	return low.choice.Values, high.choice.Values
}

// classify says for programs what kind of answer the offer is. If a log hides how its searches
// overlap, then 1 is the only lower bound that it gives.
func (o *offer) classify(f *finding, low, high []string) {
	q, ones := f.q, slices.Repeat([]string{"1"}, len(low))
	incomplete := o.risks != nil || q.has(scenario.LogDurations) && q.imported().DurationsAssumed
	blurred := q.has(scenario.LogCoarseTimes) || q.has(scenario.LogNodes)
	bounded := q.goals.onlyThrottling() && q.onlyNodeLimitsVary() && !f.chosen().Free
	if bounded && (blurred || q.users == usersMerged && f.perUnknownUser()) {
		low = ones
	}
	o.kind = "single"
	if !slices.Equal(low, high) && q.axes.onlyLimits() && o.risks == nil {
		o.kind, o.ends = "range", [][]string{low, high}
	}
	switch {
	case q.has(scenario.LogPolled) || !bounded && (incomplete || blurred):
		o.kind, o.ends = "estimate", nil
	case incomplete:
		o.kind, o.atLeast = "lower_bound", ones
		exact := !blurred && !f.perUnknownUser() && !slices.ContainsFunc(q.file.Load, uncountable)
		for i, a := range q.axes {
			if group := a.group(q.file); exact && q.limitsOf(q.options.filled(f.chosen().file))[group].shared == 0 {
				o.atLeast[i] = strconv.Itoa(q.lowerBound(group))
			}
		}
	}
}
