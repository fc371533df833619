package holders

import (
	"cmp"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/searchname"
)

// With the switch count_failure=swallows_rejection, a throttled search can run after all. That shows only at
// a later step, but its bucket's holders must be counted when it is throttled. So it is taken back afterwards.

// rejection is a throttled search whose attempt is still in flight.
type rejection struct {
	search searchID
	tally  *tally
	at     time.Duration // time of the file
}

// sawAdmitted takes back the 429 of a search that runs although it was throttled.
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

// recordRejectionTimes adds the times of the attempt's 429s to their tallies, once they can no longer be taken back.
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
