package size

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// These thresholds were chosen on generated workloads; DESIGN.md has the results.
const (
	// If the polls saw less than minSeenFraction of a group's searches, and the missed ones raise its limit
	// more than maxSpread times, then the limit mostly reflects the time between polls. None is offered.
	minSeenFraction = 1.0 / 3
	maxSpread       = 1.5
	// If the polls lack searches, a limit of at least spareFrom gets one more permit. Such limits were
	// mostly too low by exactly one, if at all. A smaller limit has enough room from the way in which polls
	// lengthen searches, and so has one that the missed searches raise by two or more.
	spareFrom = 5
)

// These are the assumptions under which [offer.allowForPolls] raises a limit.
const (
	onlySeen    = "no searches but those that the polls saw"
	sparePermit = "one more concurrent search than the polls show"
)

// allowForPolls adjusts an offer that rests on wlmsim import --poll. It withdraws the offer if the polls
// leave the limit wide open. Otherwise it raises it to what the seen searches alone need.
//
// The index of a missed search is inferred. If a fast tenant's searches end up in a slow group, they
// swell its total until its bursts fit under the goal. The seen searches are free of that error.
func (o *offer) allowForPolls(f *finding) {
	q := f.q
	if !q.hasDistortion(scenario.LogPolled) || !q.axes.anyLimit() || f.chosen().Free {
		return
	}
	file := q.options.filled(f.chosen().file)
	seen := countOf(withoutMissed(file), q.options.Seed, q.options.Down)
	if o.tooFewSeen = q.whyTooFewSeen(seen, q.limitsOf(file)); o.tooFewSeen != "" {
		return
	}
	if !q.bisect {
		o.chooseListedForSeen(f)
		return
	}
	o.values = slices.Clone(o.values)
	for i, a := range q.axes {
		limit, ofSeen := int(limitRank(o.values[i], false)), 0
		for _, g := range q.goals {
			if seen.trafficOf(&g.subject, a.group(q.file)).all > 0 {
				ofSeen = max(ofSeen, seen.neededLimit(g, q.limitsOf(file)))
			}
		}
		if ofSeen > limit {
			limit = ofSeen
			o.assume(onlySeen)
		}
		if o.risks != nil && limit >= spareFrom && limit < ofSeen+2 {
			limit++
			o.assume(sparePermit)
		}
		o.values[i] = strconv.Itoa(limit)
	}
}

func (o *offer) assume(phrase string) {
	if !slices.Contains(o.assumptions, phrase) {
		o.assumptions = append(o.assumptions, phrase)
	}
}

// chooseListedForSeen moves on to the first of the user's values that is also enough for the seen
// searches alone. If there is none, that is a risk.
func (o *offer) chooseListedForSeen(f *finding) {
	q := f.q
	offered := max(0, slices.IndexFunc(f.candidates, func(c candidate) bool { return slices.Equal(c.Values, o.values) }))
	further := slices.IndexFunc(f.candidates[offered:], func(c candidate) bool {
		if !c.Meets || c.Free {
			return false
		}
		file := q.options.filled(c.file)
		seen := countOf(withoutMissed(file), q.options.Seed, q.options.Down)
		return !q.goals.any(func(g goal) bool {
			total, _ := seen.tally(&g.subject, q.limitsOf(file))
			return !g.met(&total)
		})
	})
	switch {
	case further < 0:
		o.risks = append(o.risks, "no value tried is enough for the searches that the polls saw")
	case further > 0:
		o.values = f.candidates[offered+further].Values
		o.assume(onlySeen)
	}
}

// withoutMissed returns a copy of a scenario whose traces have only the searches that a poll saw.
func withoutMissed(f *scenario.File) *scenario.File {
	for _, l := range f.Load {
		if l.Trace != "" {
			f = f.WithTrace(l.Trace, slices.DeleteFunc(slices.Clone(f.Trace(l.Name)), func(t scenario.Traced) bool { return t.Missed }))
		}
	}
	return f
}

// whyTooFewSeen says between which limits the polls cannot decide, or returns "" if they narrow down the
// limit for every goal. seen counts only the searches that a poll saw.
func (q *Question) whyTooFewSeen(seen *inFlightCount, l limits) string {
	for _, g := range q.goals {
		some, _ := seen.tally(&g.subject, nil)
		all, _ := q.count.tally(&g.subject, nil)
		if all.Share(some.Sent) >= minSeenFraction {
			continue
		}
		if low, high := seen.neededLimit(g, l), q.count.neededLimit(g, l); float64(high) > maxSpread*float64(low) {
			return fmt.Sprintf("most searches of %s are too fast for polls. Those that were seen need node_limit %d, and with the missed ones it may be up to %d", g.description, low, high)
		}
	}
	return ""
}

// polledSearches counts the searches of some groups in a trace from polls.
type polledSearches struct {
	seen, all int
	polls     scenario.Distortion
}

func (q *Question) polledSearchesOf(selected func(group string) bool) polledSearches {
	s := polledSearches{polls: q.distortion(scenario.LogPolled)}
	for _, g := range q.file.Groups {
		if selected(g.Name) {
			s.seen += q.imported().Seen[g.Name]
			s.all += q.count.trafficTo(g.Name, "").all
		}
	}
	return s
}

// confirmed reports whether the number of searches is known within 10%. Any search whose index is a
// guess may be wrongly in these groups, or wrongly in another.
func (s polledSearches) confirmed() bool { return 10*s.polls.Guessed <= s.all }

// describeShare returns the groups' percentage of the searches that the nodes counted. If the polls leave
// it open, it returns a lower bound, with which the check in monitor mode overstates the throttled
// percentage instead of hiding it.
func (s polledSearches) describeShare() (text string, known bool) {
	if s.polls.Total == 0 {
		return "", false
	}
	percent := func(searches int) string { return result.Percent(min(1, float64(searches)/float64(s.polls.Total))) }
	if s.confirmed() {
		return percent(s.all), true
	}
	return "at least " + percent(max(s.seen, s.all-s.polls.Guessed)), true
}

// describeStall returns the start of a clause on how long the polls stalled, or "" if that hardly matters.
func (e *explanation) describeStall() string {
	gaps := e.q.distortion(scenario.LogPollGaps)
	if gaps.Time == 0 || e.negligible(gaps) {
		return ""
	}
	return fmt.Sprintf("polls stalled for %v, so ", gaps.Time)
}

// describePollCoverage returns a clause on how many of the sized groups' searches the polls saw, or "" if
// nothing is known. Under 50% it adds a warning, because in tests on generated workloads, the limit was
// then often more than 1.5 times the true one.
func (e *explanation) describePollCoverage() string {
	s := e.q.polledSearchesOf(e.q.sizesGroup)
	fraction := float64(s.seen) / float64(max(1, s.all))
	amount, doubt := result.Percent(fraction)+" of its searches", "much too high"
	switch {
	case s.polls.Total == 0 && (s.polls.Count == 0 || e.q.hasDistortion(scenario.LogPollGaps)):
		return ""
	case s.polls.Total == 0: // An older release wrote the file, and guessed the index of every missed search.
		fraction = 1 - float64(s.polls.Count)/float64(max(s.polls.Count, len(e.q.count.searches)))
		amount, doubt = result.Percent(fraction)+" of all searches", "too low or much too high"
	case !s.confirmed():
		amount = strconv.Itoa(s.seen) + " of its searches"
	}
	if fraction < 0.5 {
		return fmt.Sprintf("; %v of polls saw only %s, so it may be %s", s.polls.Time, amount, doubt)
	}
	return fmt.Sprintf("; %v of polls saw %s", s.polls.Time, amount)
}
