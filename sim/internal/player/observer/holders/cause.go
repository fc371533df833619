package holders

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/result"
)

// causeKey identifies a cause of 429s. It has the parts of an explanation other than its counts and times, such as
// the group, the largest holder and what that holder waited for. Tallies of different periods that have the same
// key are merged into one explanation.
type causeKey struct {
	topic
	principal, ownerState, outdated string
	holder, waits, away             string
}

func (t *tally) causeKeyOf(about topic, b *result.FullBucket) causeKey {
	key := causeKey{topic: about, outdated: b.Outdated}
	if !b.OtherPrincipals {
		key.principal = b.Principal
	}
	if b.OwnerState != "" {
		key.ownerState = fmt.Sprint(b.Owners, b.OwnerState)
	}
	if len(b.Holders) == 0 {
		return key
	}
	key.holder = b.Holders[0].Name
	key.away = listNodes(t.holders[key.holder].awayNodes())
	named := mainWaits(&b.Holders[0])
	if _, stuck, found := findStuck(b, named); found {
		named = append(named, stuck)
	}
	var waits []string
	for _, w := range named {
		if w.Kind != result.WaitWork {
			waits = append(waits, fmt.Sprintln(w.Kind, w.Detail, w.Nodes, w.ThreadHolder))
		}
	}
	slices.Sort(waits)
	key.waits = strings.Join(waits, "")
	return key
}

// causes sums the tallies of all periods by their cause; see [causeKey].
type causes map[causeKey]*cause

type cause struct {
	sum         *tally
	first, last int // indices of the first and the last period that had this cause
}

// add adds the tally one, which belongs to the period with the given index, to the sum for its cause. The calls
// must be in the order of the periods.
func (all causes) add(key causeKey, period int, one *tally) {
	c := all[key]
	if c == nil {
		c = &cause{sum: newTally(), first: period}
		all[key] = c
	}
	c.sum.add(one)
	c.last = period
}

// explanations returns one explanation for each cause.
func (all causes) explanations(periods []result.Period) (list []result.Explanation) {
	for key, c := range all {
		b := c.sum.fullBucket(key.topic)
		times, _ := c.sum.times.whole()
		e := result.Explanation{
			From: periods[c.first].From, To: periods[c.last].To, Throttled: b.Throttled, Description: b.Description,
			Until: overrun(times.last, periods[c.last].To),
		}
		if key.queued {
			e.Queued, e.Throttled = e.Throttled, 0
		}
		c.sum.times.setTimes(&e)
		list = append(list, e)
	}
	return list
}

// overrun returns the value of [result.Explanation.Until]. last is the time of a cause's last 429, and end is the
// end of the cause's last period. The result is last in seconds if that is after end, and otherwise 0.
func overrun(last time.Duration, end float64) float64 {
	if last.Seconds() <= end {
		return 0
	}
	return last.Seconds()
}
