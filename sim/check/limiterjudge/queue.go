package limiterjudge

import (
	"sort"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

// StateAt returns the published state with a version, or nil if the judge has none.
func (j *Judge) StateAt(version uint64) *cluster.State {
	if i := j.after(version) - 1; i >= 0 && j.updates[i].state.Version() == version {
		return j.updates[i].state
	}
	return nil
}

// Replaced reports whether a newer state than a version had been published before a time.
func (j *Judge) Replaced(version uint64, before time.Duration) bool {
	next := j.after(version)
	return next < len(j.updates) && j.updates[next].published < before
}

// LowestLimitSince returns the lowest node_limit of a group in the states that are newer than a version, or
// [Unlimited] if there is none.
func (j *Judge) LowestLimitSince(version uint64, group string) int {
	lowest := Unlimited
	for _, u := range j.updates[j.after(version):] {
		if g := u.state.Group(group); g != nil {
			limit, _ := g.Throttling.Limits()
			lowest = min(lowest, limit)
		}
	}
	return lowest
}

// ceilingsInQueue returns the limits that excuse a wait in a request queue. Each state's node_limit does so while that
// state is published, unless the state leaves the waiter no bucket. OpenSearch also allows itself two delays, during
// which any wait is excused:
//
//   - It acts on a new state at its listener, or at the next sweep if that comes first.
//   - Only a sweep ends the waits once workload management is no longer enabled.
func (j *Judge) ceilingsInQueue(c Call) (all []ceiling) {
	first := max(0, sort.Search(len(j.updates), func(i int) bool { return j.updates[i].published >= c.Began })-1)
	for i := first; i < len(j.updates) && j.updates[i].published <= c.Returned; i++ {
		u, replaced := j.updates[i], Never
		if i+1 < len(j.updates) {
			replaced = j.updates[i+1].published
		}
		settled := min(u.notified, u.published+j.sweepEvery)
		if u.state.Mode() != cluster.Enabled {
			settled = max(u.published, c.Began) + j.sweepEvery
		} else if j.keepsBucket(u.state, c) {
			all = append(all, ceiling{period{u.published, replaced + 1}, LimitOf(u.state, c.Group)})
		}
		all = append(all, ceiling{period{u.published, min(settled, replaced) + 1}, 0})
	}
	return all
}

// keepsBucket reports whether a search can still wait for its bucket under a state.
func (j *Judge) keepsBucket(s *cluster.State, c Call) bool {
	if limit := LimitOf(s, c.Group); limit == 0 || limit == Unlimited {
		return false
	}
	g, read := s.Group(c.Group), j.StateAt(c.Read).Group(c.Group)
	return g.ResiliencyMode != cluster.Monitor && g.Throttling.Dimension() == read.Throttling.Dimension()
}
