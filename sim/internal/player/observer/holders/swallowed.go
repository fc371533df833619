package holders

import (
	"cmp"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/searchname"
)

// With the switch count_failure=swallows_rejection, a throttled search can run after all, and then gets no 429.
// The tracker must count a bucket's holders at the moment when a search is throttled, but only a later step shows
// that the search runs. So every throttled search is counted as a 429 at first, and [Tracker.sawAdmitted] corrects
// the count.

// rejection is a throttled search whose attempt is still in flight.
type rejection struct {
	search searchID
	tally  *tally
	at     time.Duration // when the search was throttled, on the scenario's clock
}

// sawAdmitted is called when a search runs. If the search was throttled before, sawAdmitted records that it got no
// 429 after all.
func (t *Tracker) sawAdmitted(search searchID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	id := searchname.Request(search.name)
	attempt := t.attempts[id]
	i := slices.IndexFunc(attempt.rejections, func(r rejection) bool { return r.search == search })
	if i < 0 {
		return
	}
	attempt.rejections[i].tally.swallowed++
	attempt.rejections = slices.Delete(attempt.rejections, i, i+1)
	t.attempts[id] = attempt
}

// recordRejectionTimes adds the times of the attempt's 429s to their tallies. It is called only when the attempt or
// the run ends, or a new attempt takes over the ID, because until then [Tracker.sawAdmitted] can still remove a
// 429.
func (a trackedAttempt) recordRejectionTimes() {
	for _, r := range a.rejections {
		r.tally.times.include(r.at)
	}
}

// Swallowed returns how many searches of loads ran although they were throttled, by the name of their group.
// groupNames translates the IDs of groups.
func (t *Tracker) Swallowed(groupNames map[string]string) map[string]int {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	byGroup := map[string]int{}
	for key, one := range t.tallies {
		if one.swallowed > 0 {
			byGroup[cmp.Or(groupNames[key.group], key.group)] += one.swallowed
		}
	}
	return byGroup
}
