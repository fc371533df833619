package size

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// These thresholds were chosen on generated workloads; DESIGN.md has the results.
const (
	// minSeenFraction and maxSpread decide when searches are too fast for polls. Suppose that the polls saw
	// 200 of 1000 searches, which need a limit of 4, and that adding the missed ones raises it to 7. That
	// mostly reflects the time between polls. So no limit is offered if under a third of the searches
	// were seen, and the rest raise the limit more than 1.5 times.
	minSeenFraction = 1.0 / 3
	maxSpread       = 1.5
	// spareFrom is the smallest limit that gets a spare permit if the polls may lack searches: 5 becomes 6.
	// When such a limit was too low, it was mostly by exactly one. A limit of 4 stays, because polls
	// overstate durations, which leaves it enough room. A limit that the missed searches have raised by
	// two or more, as from 5 to 7, also stays, unless their group is a guess.
	spareFrom = 5
)

// These are the assumptions under which [offer.allowForPolls] raises a limit.
const (
	onlySeen    = "no searches but those that the polls saw"
	sparePermit = "one more concurrent search than the polls show"
)

// allowForPolls adjusts an offer that rests on wlmsim import --poll. It withdraws the offer if the polls
// leave the limit wide open. Otherwise it raises it to what the seen searches alone need. A value that
// the user listed cannot be raised, and is withdrawn instead.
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
	o.whyWithdrawn = q.whyTooFewSeen(seen, q.limitsOf(file))
	if o.whyWithdrawn != "" {
		return
	}

	confirmed := q.polledSearchesOf(q.sizesGroup).confirmed()
	if !confirmed { // One of the group's bursts may have gone to another.
		o.risks = append(o.risks, "some searches that the polls missed may be in the wrong group")
	}
	if !q.bisect {
		o.whyWithdrawn = o.whyListedValueIsTooLow(f)
		return
	}

	o.values = slices.Clone(o.values)
	for i, a := range q.axes {
		limit := int(limitRank(o.values[i], false))
		ofSeen := 0
		for _, g := range q.goals {
			if seen.trafficOf(&g.subject, a.group(q.file)).all > 0 {
				ofSeen = max(ofSeen, seen.neededLimit(g, q.limitsOf(file)))
			}
		}

		if ofSeen > limit {
			limit = ofSeen
			o.assume(onlySeen)
		}
		isDoubtful := limit < ofSeen+2 || !confirmed
		if o.risks != nil && limit >= spareFrom && isDoubtful {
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

// whyListedValueIsTooLow says which limit the seen searches alone need, or returns "" if the offered
// choice among the user's values is enough for them.
func (o *offer) whyListedValueIsTooLow(f *finding) string {
	q := f.q
	offered := max(0, slices.IndexFunc(f.candidates, func(c candidate) bool {
		return slices.Equal(c.Values, o.values)
	}))
	file := q.options.filled(f.candidates[offered].file)
	seen := countOf(withoutMissed(file), q.options.Seed, q.options.Down)
	limits := q.limitsOf(file)
	for _, g := range q.goals {
		if total, _ := seen.tally(&g.subject, limits); !g.met(&total) {
			return fmt.Sprintf("%s meets the goals only if the searches that the polls missed are counted. "+
				"Those that they saw may need node_limit %d, so list no lower value",
				q.axes.describe(o.values), seen.neededLimit(g, limits))
		}
	}
	return ""
}

// withoutMissed returns a copy of a scenario whose traces have only the searches that a poll saw.
func withoutMissed(f *scenario.File) *scenario.File {
	for _, l := range f.Load {
		if l.Trace != "" {
			seen := slices.DeleteFunc(slices.Clone(f.Trace(l.Name)), func(t scenario.Traced) bool { return t.Missed })
			f = f.WithTrace(l.Trace, seen)
		}
	}
	return f
}

// describeDistortion is like [scenario.Distortion.Describe], but knows that polls lack the searches that got a 429,
// whereas a log has them and their retries.
func (q *Question) describeDistortion(d scenario.Distortion) (reason, remedy string) {
	reason, remedy = d.Describe()
	if d.Kind != scenario.LogRetries || !q.hasDistortion(scenario.LogPolled) {
		return reason, remedy
	}
	share := result.Percent(q.throttledShare())
	if q.imported().ThrottledShare == nil {
		share = "up to " + share
	}
	reason = "polls cannot see throttled searches, and the cluster's current limit throttled " + share + " of the searches"
	if q.throttlesTooManyForPolls() {
		reason += ". Unless the clients retried those, the recommended limit can be far too low"
	}
	return reason, remedy
}

// whyTooFewSeen says that a goal's searches are too fast for polls, or returns "" if the polls narrow down
// the limit for every goal. seen counts only the searches that a poll saw. The limit for those alone is
// not printed: polls lengthen them too, so it is no lower bound.
func (q *Question) whyTooFewSeen(seen *inFlightCount, l limits) string {
	for _, g := range q.goals {
		some, _ := seen.tally(&g.subject, nil)
		all, _ := q.count.tally(&g.subject, nil)
		if all.Share(some.Sent) >= minSeenFraction {
			continue
		}
		if low, high := seen.neededLimit(g, l), q.count.neededLimit(g, l); float64(high) > maxSpread*float64(low) {
			return fmt.Sprintf(
				"most searches of %s are too fast for polls. If each ran from poll to poll, they would need node_limit %d, but the true limit may be far lower. "+
					"To find it, import a log with durations", g.description, high)
		}
	}
	return ""
}

// polledSearches counts the searches of some groups in a trace from polls. Both numbers include scroll pages.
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
// guess may be wrongly in these groups, or wrongly in another. So a count of 1000 is confirmed if at most
// 100 searches of the whole trace are guesses.
func (s polledSearches) confirmed() bool { return 10*s.polls.Guessed <= s.all }

// describePolledShare returns a group's percentage of the searches that the nodes counted. Three kinds of
// search leave that open: the guessed ones, those of stalls, and scroll pages, which the nodes do not
// count. If together they exceed a tenth of the group's, it returns a lower bound, with which the check
// in monitor mode overstates the throttled percentage instead of hiding it. Suppose that a group has
// 500 of 1000 searches, and the polls saw 300 of them. With 50 guesses, its share is "50%". With 100, it
// is "at least 40%". The share of a group that throttles is a lower bound too, since it grows in monitor mode.
func (q *Question) describePolledShare(group string) (text string, known bool) {
	s := q.polledSearchesOf(func(name string) bool { return name == group })
	stalled := q.distortion(scenario.LogPollGaps).Count
	pages := q.distortion(scenario.LogUnknownScrolls).Count
	certain := max(s.seen, s.all-s.polls.Guessed) - pages
	switch {
	case s.polls.Total == 0, certain <= 0, stalled == 0 && q.hasDistortion(scenario.LogPollGaps):
		return "", false
	case 10*(s.polls.Guessed+stalled+pages) <= s.all && !q.throttlesTooManyForPolls():
		return result.Percent(min(1, float64(s.all)/float64(s.polls.Total))), true
	}
	return "at least " + percentRoundedDown(min(1, float64(certain)/float64(s.polls.Total+stalled))), true
}

// percentRoundedDown is [result.Percent] for a lower bound. The fraction must be positive.
func percentRoundedDown(fraction float64) string {
	step := 0.01
	if fraction < 0.1 {
		step = min(0.001, math.Pow(10, math.Floor(math.Log10(fraction))))
	}
	const epsilon = 1e-9 // It keeps 0.29/0.01 from becoming 28.
	return result.Percent(step * math.Floor(fraction/step+epsilon))
}

// describePollDoubt returns the headline's second sentence for a limit from polls that may lack some searches. It
// says "may be higher" instead of "probably", because polls overstate concurrency, which may well make up
// for the searches that they lack.
func (e *explanation) describePollDoubt() string {
	var causes []string
	doubt := "limit that you really need may be higher"
	if gaps := e.q.distortion(scenario.LogPollGaps); gaps.Time > 0 && !e.negligible(gaps) {
		causes = append(causes, fmt.Sprintf("The polls of at least one node stalled for %v", gaps.Time))
	}
	if _, sawFew := e.describePollCoverage(); sawFew {
		doubt += " or much lower"
		if causes != nil {
			causes = append(causes, "many searches were too fast to see")
		}
	}
	if causes == nil {
		return "The " + doubt
	}
	return joinWords(causes, "and") + ", so the " + doubt
}

// describePollCoverage returns text to append to a sentence. It says how many of the sized
// groups' searches the polls saw, and is "" if nothing is known.
//
// sawFew is true under 50%. In tests on generated workloads, the limit was then often
// more than 1.5 times the true one. The text warns of that, unless the limit may also be too low, in
// which case [explanation.describePollDoubt] states both doubts together.
func (e *explanation) describePollCoverage() (clause string, sawFew bool) {
	s := e.q.polledSearchesOf(e.q.sizesGroup)
	fraction := float64(s.seen) / float64(max(1, s.all))
	polls := s.polls.Time.String() + " of polls"
	amount := result.Percent(fraction) + " of these searches"
	if e.q.throttledShare() > 0 {
		amount = result.Percent(fraction) + " of the searches that ran"
	}
	doubt := "much too high"
	if e.q.hasDistortion(scenario.LogPollGaps) {
		polls = "the remaining polls"
	}
	switch {
	case s.polls.Total == 0 && (s.polls.Count == 0 || e.q.hasDistortion(scenario.LogPollGaps)):
		return "", false
	case s.polls.Total == 0: // An older release wrote the file, and guessed the index of every missed search.
		fraction = 1 - float64(s.polls.Count)/float64(max(s.polls.Count, len(e.q.count.searches)))
		amount = result.Percent(fraction) + " of all searches"
		doubt = "too low or much too high"
	case !s.confirmed():
		return fmt.Sprintf(". In all, %s saw %d of these searches and cannot tell how many they missed",
			polls, s.seen), fraction < 0.5
	}
	switch {
	case fraction >= 0.5 && e.q.throttlesTooManyForPolls(): // A high percentage would only reassure the reader.
		return "", false
	case fraction >= 0.5:
		return fmt.Sprintf(". In all, %s saw %s", polls, amount), false
	case e.offer.risks != nil:
		return fmt.Sprintf(". In all, %s saw only %s, and overstate how long the rest ran", polls, amount), true
	}
	return fmt.Sprintf(". In all, %s saw only %s, so the limit may be %s", polls, amount, doubt), true
}
