package holders

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// inspection is one look into the nodes, to find out what the searches that hold some permits are waiting for. It
// happens at the moment of a 429, or at the end of a pause or hold (see [Tracker.Resuming]). In the second case,
// it has no tally, no weight and no throttled search.
type inspection struct {
	tally *tally
	// weight is the number of 429s that this inspection stands for: its own, and those of the tally that were
	// skipped since the previous inspection.
	weight   int
	now      time.Time
	subjects []subject
	visited  int // number of waits that the inspection has looked at, as a measure of its cost

	// The remaining fields describe the search that was throttled.
	group       string // ID
	by          cluster.Attribute
	principal   *wlm.Principal
	coordinator string
	search      string
	silentOwner string // This is the owner that did not respond in time, or "".
	// heldElsewhere has, for each other coordinator of the search's load, the permits in use in that node's bucket
	// for the same group, user or role.
	heldElsewhere counts
}

// subject is a permit that is being inspected.
type subject struct {
	*permit
	index     string
	abandoned bool // The client has disconnected.
	found     finding
}

// outdatedSample records that an inspection has found an outdated limit. describe is called after the run; see
// [Cluster.Outdated].
type outdatedSample struct {
	tally    *tally
	weight   int
	describe func() string
}

// inspect finds out what the searches that hold the inspected permits are waiting for, and adds that to the
// inspection's tally.
func (t *Tracker) inspect(i *inspection) {
	view := t.config.Cluster()
	i.findWaits(view)
	threads := t.findThreads(i, view)
	outdated := view.Outdated(i.coordinator, i.group, i.holdingCoordinators())
	withRoom := i.findRoom(view)
	var name, obstacle string
	if i.by != cluster.ByGroup {
		name = t.config.Charged(*i.principal, i.by)
	}
	if i.silentOwner != "" {
		obstacle = i.findOwnerObstacle(view)
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	i.tally.lastCost = costPerPermit*len(i.subjects) + i.visited
	if outdated != nil {
		t.outdated = append(t.outdated, outdatedSample{i.tally, i.weight, outdated})
	}
	i.tally.room.addSample(withRoom, i.weight)
	i.tally.addPrincipal(name, i.weight)
	i.tally.obstacles[obstacle] += i.weight

	for _, s := range i.subjects {
		h := i.tally.holder(s.share.holder)
		h.inspected += i.weight
		if s.abandoned {
			h.abandoned += i.weight
		}
		explained := s.explain(s.found, i.now)
		s.reason = explained.reason
		h.addWait(explained, i.weight, i.now.Sub(s.since))
		if s.found.kind == result.WaitQueue && s.found.reason == explained.reason {
			h.wait(explained.reason).addThreads(s.found.nodes, threads, i.weight)
		}
	}
}

// holdingCoordinators returns the coordinators whose searches hold the shared permits that are being
// inspected, in sorted order.
func (i *inspection) holdingCoordinators() (coordinators []string) {
	for _, s := range i.subjects {
		if s.shared && !slices.Contains(coordinators, s.search.coordinator) {
			coordinators = append(coordinators, s.search.coordinator)
		}
	}
	slices.Sort(coordinators)
	return coordinators
}

// findOwnerObstacle returns why the shared bucket's owner has not responded to the throttled search, or "" if no
// reason is known. If a fault has stopped the search's request at a [probe.Step] on the owner, the result names
// that step. The request has then crossed the network, so a fault on the link is not the reason.
func (i *inspection) findOwnerObstacle(view Cluster) string {
	obstacle := view.Obstacle(i.coordinator, i.silentOwner)
	view.Waits(nil, func(search string, wait func(coordinator string) Wait) {
		i.visited++
		if search != i.search {
			return
		}
		if w := wait(i.coordinator); w.Kind == result.WaitHold && w.Node == i.silentOwner {
			obstacle = "delayed at " + w.Detail
		}
	})
	return obstacle
}

// findThreads finds the nodes in whose search queues the inspected searches wait. It returns the number of busy
// search threads on those nodes, by node and then by holder.
func (t *Tracker) findThreads(i *inspection, view Cluster) map[string]counts {
	byNode := map[string]counts{}
	for _, s := range i.subjects {
		for _, node := range s.found.nodes {
			if s.found.kind != result.WaitQueue || byNode[node] != nil {
				continue
			}
			byNode[node] = t.threadsOf(node, view)
		}
	}
	return byNode
}

// threadsOf returns the busy threads of a node's search pool, by holder.
func (t *Tracker) threadsOf(node string, view Cluster) counts {
	byHolder := counts{}
	view.Threads(node, func(search string, threads int) {
		holder, _ := t.config.HolderOf(searchname.Request(search))
		byHolder[holder] += threads
	})
	return byHolder
}

// findWaits finds out what the search of each inspected permit is waiting for, and stores that in [subject.found].
// The waits of a search include those of its nested and remote searches.
func (i *inspection) findWaits(view Cluster) {
	if len(i.subjects) == 0 {
		return
	}
	byName := make(map[string][]*subject, len(i.subjects))
	names := make([]string, len(i.subjects))
	for n := range i.subjects {
		s := &i.subjects[n]
		names[n] = s.search.name
		byName[s.search.name] = append(byName[s.search.name], s)
	}
	view.Waits(names, func(search string, wait func(coordinator string) Wait) {
		i.visited++
		for ; search != ""; search = searchname.Parent(search) {
			for _, s := range byName[search] {
				s.found.add(wait(s.search.coordinator))
			}
		}
	})
	for n := range i.subjects {
		s := &i.subjects[n]
		if s.found.kind == "" {
			s.found.add(view.Idle(s.search.coordinator, s.index))
		}
		s.found.findMaxDelay(view, s.search.coordinator)
	}
}
