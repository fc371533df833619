package size

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/result"
)

// giveUpTrial tells how many searches the clients abandon because of a limit. It has the results with the limit and
// without any, under the same circumstances.
type giveUpTrial struct {
	limited, unlimited *candidate
	assumptions        []string // assumptions describes the circumstances, as in [variant].
}

// noteGiveUps adds a trial to s.giveUpTrials if clients give up in the results that c has under the circumstances
// of v. It then simulates those circumstances without a limit too.
func (s *limitSearch) noteGiveUps(c *candidate, v variant) error {
	hasGiveUps := func(g goal) bool { return s.q.overlooksGiveUps(g) && result.Together(c.Runs(g.name)).GaveUp > 0 }
	if !s.q.goals.any(hasGiveUps) {
		return nil
	}
	unlimited, err := s.runUnlimited(v)
	if err != nil {
		return err
	}
	s.giveUpTrials = append(s.giveUpTrials, giveUpTrial{c, unlimited, v.assumptions})
	return nil
}

// overlooksGiveUps reports whether g bounds the searches that end with a 429, and no other goal bounds those of the
// same searches that the clients abandon.
func (q *Question) overlooksGiveUps(g goal) bool {
	bounds429s := g.boundsThrottling() || (g.metric.name == "status_429" && g.protectsVictim())
	return bounds429s && !q.goals.any(func(other goal) bool {
		seesGiveUps := other.metric.name == "served" || other.metric.name == "gave_up"
		return other.name == g.name && seesGiveUps && other.protectsVictim()
	})
}

// giveUpWarnings warns of each goal on throttled searches that a limit in the answer meets only because clients give
// up while they retry. Those searches do not count as throttled, although they are lost to the limit.
func (e *explanation) giveUpWarnings() (all sentences) {
	isInAnswer := func(values []string) bool {
		return slices.Equal(values, e.offered.Values) || (e.independent != nil && slices.Equal(values, e.independent.Values))
	}
	trials := slices.Concat([]giveUpTrial{{limited: e.chosen(), unlimited: e.unlimited()}}, e.giveUpTrials)
	for _, g := range e.q.goals {
		first := slices.IndexFunc(trials, func(t giveUpTrial) bool {
			return e.q.overlooksGiveUps(g) && isInAnswer(t.limited.Values) && t.wouldMiss(g)
		})
		if first < 0 {
			continue
		}
		t := trials[first]
		s := result.Together(t.limited.Runs(g.name))
		circumstances := slices.Concat([]string{e.q.axes.describe(t.limited.Values)}, t.assumptions)
		all.add("Warning: with %s, the clients give up on %s of the searches in %s while they retry. "+
			"Those do not count as throttled, so use a goal on served instead, such as --goal %s",
			joinWords(circumstances, "and"), result.Percent(s.Share(s.GaveUp)), g.description, result.Quoted(t.goalOnServed(g)))
	}
	return all
}

// goalOnServed turns a goal such as "logs.throttled < 2% except ann" into "logs.served > 98% except ann". The new
// bound allows for the searches that clients abandon even without a limit, since no limit could meet it otherwise.
func (t giveUpTrial) goalOnServed(g goal) string {
	free := result.Together(t.unlimited.Runs(g.name))
	percent := 100 * max(0, 1-g.bound-free.Share(free.GaveUp))
	parts := goalForm.FindStringSubmatch(g.text)
	subject, except := parts[1], parts[5]
	text := fmt.Sprintf("%s.served %s %.5g%%", subject, strings.Replace(g.op, "<", ">", 1), percent)
	if except != "" {
		text += " except " + except
	}
	return text
}

// wouldMiss reports whether the limit would miss g if the searches that are abandoned because of it counted too.
func (t giveUpTrial) wouldMiss(g goal) bool {
	s, free := result.Together(t.limited.Runs(g.name)), result.Together(t.unlimited.Runs(g.name))
	lostToLimit := s.Share(s.GaveUp) - free.Share(free.GaveUp)
	return lostToLimit > max(0, g.bound-g.metric.of(&s))
}

// backsOffUnderDeadline reports whether a 429 can make the sender's clients give up. Even a short backoff can do that,
// because it leaves the retried search less time before the clients' cancel_after.
func (s sender) backsOffUnderDeadline() bool {
	r := s.spec.Retry
	if r == nil || s.spec.CancelAfter == 0 {
		return false
	}
	retries429 := r.Statuses == nil || slices.Contains(r.Statuses, http.StatusTooManyRequests)
	return retries429 && r.Wait > 0
}

// throttlingHidesGiveUps reports whether a limit that is being sized could meet g, a goal on gave_up, by throttling the
// goal's own searches. That is left to the user if another goal bounds their throttling.
func (q *Question) throttlingHidesGiveUps(g goal) bool {
	return g.metric.name == "gave_up" && q.axes.anyLimit() && q.sizesSearchesOf(g) && !q.boundsThrottlingOf(g)
}

// boundsThrottlingOf reports whether the goals restrict the throttling of all those searches of g that are in a sized
// group. For example, a goal on a group restricts that of a load in the group.
func (q *Question) boundsThrottlingOf(g goal) bool {
	return !slices.ContainsFunc(q.count.senders, func(s sender) bool {
		bounds := func(other goal) bool {
			coversPeriod := !other.period.isSet() || other.period == g.period
			return other.countsThrottled() && other.selects(s.origin) && coversPeriod
		}
		return g.selects(s.origin) && q.sizesGroup(s.group) && !q.goals.any(bounds)
	})
}
