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
	// minSeenFraction and maxSpread decide when searches are too fast for polls. No limit is recommended if the
	// polls saw under a third of the searches, and the missed searches raise the limit more than 1.5 times.
	//
	// For example, the polls saw 200 of 1000 searches, which need a limit of 4, and adding the missed searches
	// raises the limit to 7. Each missed search is assumed to last from one poll to the next. So the 7 says more
	// about the time between polls than about the searches.
	minSeenFraction = 1.0 / 3
	maxSpread       = 1.5
	// spareFrom is the smallest limit that is raised by one spare permit if the polls may lack searches: 5 becomes
	// 6. Only one permit is added, because a limit that was too low in tests was mostly too low by exactly one.
	//
	// A limit of 4 or less stays, because polls overstate durations, which leaves it enough room. A limit also
	// stays if the missed searches have already raised it by two or more, as from 5 to 7, unless many of those
	// searches may be in the wrong group.
	spareFrom = 5
)

// These phrases tell the user why [offer.allowForPolls] has raised a limit. They follow "This result assumes".
const (
	onlySeen    = "no searches but those that the polls saw"
	sparePermit = "one more concurrent search than the polls show"
)

// allowForPolls adjusts the recommended limit if the searches come from wlmsim import --poll. Some of those
// searches were seen by a poll. The others were missed, and are known only from the cluster's counters.
//
// If too few searches were seen to narrow the limit down, no limit is recommended. Otherwise the limit is raised to
// at least what the seen searches alone need, and may get a spare permit ([spareFrom]). A limit that the user
// listed with --set cannot be raised. If it is too low for the seen searches, no limit is recommended.
//
// The seen searches are checked alone because the index of a missed search is only inferred. If many fast searches
// are put into the wrong group, they enlarge that group's total. Its bursts then make up a smaller percentage, and
// too low a limit meets the goal.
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
	if !confirmed { // A burst of this group's searches may have been assigned to another group.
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

// whyListedValueIsTooLow checks a limit that was chosen from the values in --set. It returns "" if that limit meets
// the goals for just the searches that the polls saw. Otherwise it returns a message that says which limit those
// searches need.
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

// describeDistortion is like [scenario.Distortion.Describe], but gives another reason for 429s if the searches come
// from polls. The usual reason is written for a log, which has the throttled searches and their retries. Polls
// cannot see throttled searches at all.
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
		reason += ". Unless the clients retried those, a limit from these polls can be far too low"
	}
	return reason, remedy
}

// whyTooFewSeen returns a message if the searches of a goal are too fast for polls; see [minSeenFraction]. It
// returns "" if the polls narrow down the limit for every goal. seen has only the searches that a poll saw.
//
// The message does not give the limit that the seen searches alone need. Polls overstate the durations of those
// searches too, so that limit would not be a lower bound.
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

// polledSearches counts the searches of some groups in a trace from polls. seen is how many a poll saw, and all
// also includes those that the polls missed. Both numbers include scroll pages.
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

// confirmed reports whether the groups' number of searches is known to within 10%. A search whose index had to be
// guessed may have been wrongly added to these groups, or wrongly left out of them. So all guesses of the whole
// trace count: a number of 1000 is confirmed if the trace has at most 100 guessed searches.
func (s polledSearches) confirmed() bool { return 10*s.polls.Guessed <= s.all }

// describePolledShare returns a group's searches as a percentage of all searches that the nodes counted during the
// polls. The user needs it to interpret total_would_throttle; see [explanation.howToCountSearches].
//
// Three kinds of search make the percentage uncertain: those whose group was guessed, those that ran while polling
// stalled, and scroll pages, which the nodes do not count. If together they exceed a tenth of the group's searches,
// the result is a lower bound. With too low a share, the user overestimates the throttled percentage, which is the
// safer error. The result is also a lower bound if the cluster throttles many of the searches, because the group's
// share will grow in monitor mode.
//
// For example, a group has 500 of 1000 searches, and the polls saw 300 of those 500. With 50 guesses, its share is
// "50%". With 100 guesses, it is "at least 40%".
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

// percentRoundedDown is like [result.Percent], but rounds down, so that a lower bound stays true. The fraction must
// be positive.
func percentRoundedDown(fraction float64) string {
	step := 0.01
	if fraction < 0.1 {
		step = min(0.001, math.Pow(10, math.Floor(math.Log10(fraction))))
	}
	// epsilon makes up for floating-point error. Without it, 0.29/0.01 would be rounded down to 28.
	const epsilon = 1e-9
	return result.Percent(step * math.Floor(fraction/step+epsilon))
}

// describePollDoubt returns the headline's second sentence for a limit from polls that may lack some searches. It
// says that the needed limit "may be higher", and not that it "is probably higher", because polls overstate
// concurrency, which may well make up for the searches that they lack.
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

// describePollCoverage returns text to append to a sentence. It says how many of the sized groups' searches the
// polls saw, and is "" if nothing is known. It can also be "" if the polls saw at least half of those searches, but
// the cluster throttles too many ([Question.throttlesTooManyForPolls]).
//
// sawFew is true if the polls saw under 50% of those searches. In tests on generated workloads, the recommended
// limit was then often more than 1.5 times the true one. The text warns of that, unless the limit may also be too
// low. In that case, [explanation.describePollDoubt] states both doubts together.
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
	case s.polls.Total == 0:
		// The file has missed searches but no total, so an older release wrote it. That release guessed the index
		// of every search that the polls missed. The counts of single groups are then unreliable, so use the
		// fraction of all searches that the polls saw.
		fraction = 1 - float64(s.polls.Count)/float64(max(s.polls.Count, len(e.q.count.searches)))
		amount = result.Percent(fraction) + " of all searches"
		doubt = "too low or much too high"
	case !s.confirmed():
		return fmt.Sprintf(". In all, %s saw %d of these searches and cannot tell how many they missed",
			polls, s.seen), fraction < 0.5
	}
	switch {
	case fraction >= 0.5 && e.q.throttlesTooManyForPolls():
		// Do not say what percentage of the searches the polls saw. That percentage leaves out the throttled
		// searches, so a high value would falsely reassure the reader.
		return "", false
	case fraction >= 0.5:
		return fmt.Sprintf(". In all, %s saw %s", polls, amount), false
	case e.offer.risks != nil:
		return fmt.Sprintf(". In all, %s saw only %s, and overstate how long the rest ran", polls, amount), true
	}
	return fmt.Sprintf(". In all, %s saw only %s, so the limit may be %s", polls, amount, doubt), true
}
