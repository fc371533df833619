package world

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/netsim"
)

// finalFacts has the facts of each cluster at the end of the history.
type finalFacts map[*scenarioCluster]*check.Facts

// maxRereads bounds how often the facts are read again, in case a test's goroutines never stop searching.
const maxRereads = 100

// endWithFacts ends the history, and returns facts that describe the same moment.
//
// The checks compare the nodes' counters with their events. A counter can change even in a settled cluster, when a
// request arrives whose sender has given up. A sleep would let the other threads finish, but a test's own goroutines can
// keep the clock from advancing. So the run sleeps only if it has seen a search or a permit. It reads as with a
// seqlock: if the [quietPeriod] that [world.settle] began is disturbed, it settles and reads again.
func (w *world) endWithFacts(took time.Duration, unsettled error) finalFacts {
	facts := w.readFacts(took, unsettled)
	for range maxRereads {
		if unsettled != nil {
			break
		}
		// A node acts first, and reports that afterwards. If no report follows, it has a bug, and the checks get these facts.
		wasBusy := facts.haveRunningSearch() || w.record.lacksEvents(facts)
		if wasBusy {
			time.Sleep(w.reportBound())
		}
		if w.record.endIfQuiet() {
			return facts
		}
		unsettled = w.settle()
		// A running search spoils the probe, and can leak a permit itself. Idle nodes are not probed again, because
		// a probe takes time, and a test's periodic searches would disturb each one.
		if wasBusy {
			w.probeLimiters()
		}
		facts = w.readFacts(took, unsettled)
	}
	w.record.end()
	return facts
}

// reportBound is how long a node may take to report what it has done. A simulated clock advances only after
// it has done so.
func (w *world) reportBound() time.Duration {
	if w.mode.realTime {
		return releaseBound
	}
	return time.Nanosecond
}

func (w *world) readFacts(took time.Duration, unsettled error) finalFacts {
	facts := finalFacts{w.local: w.local.facts(took, unsettled)}
	for _, r := range w.remotes {
		facts[r] = r.facts(0, nil)
	}
	return facts
}

func (facts finalFacts) haveRunningSearch() bool {
	for _, f := range facts {
		if slices.ContainsFunc(f.Incarnations, func(inc check.Incarnation) bool { return inc.Running > 0 }) {
			return true
		}
	}
	return false
}

func (facts finalFacts) sharedPermits() map[ownedGroup]int {
	counted := map[ownedGroup]int{}
	for _, f := range facts {
		for _, inc := range f.Incarnations {
			for _, g := range inc.Permits {
				if g.Shared > 0 {
					counted[ownedGroup{inc.Node, inc.Number, g.Group}] = g.Shared
				}
			}
		}
	}
	return counted
}

// facts collects what the invariant checks need at the end of a run, besides the events. That
// includes the counters of all nodes (also from before their restarts) and their final cluster
// states. took is how long the cluster needed to become consistent and idle, and unsettled is the
// error if it did not.
func (sc *scenarioCluster) facts(took time.Duration, unsettled error) *check.Facts {
	sc.w.player.ResolveReceipts()
	f := &check.Facts{
		Incarnations: []check.Incarnation{}, States: []check.NodeState{}, Operations: sc.groupOps.list(),
		Settle: &check.Settle{Bound: sc.settleBound(), Took: took, Err: unsettled},
	}
	for _, m := range sc.members.List() {
		for _, inc := range m.all() {
			f.Incarnations = append(f.Incarnations, countersOf(inc))
		}
	}
	for _, inc := range running(sc.expectedMembers()) {
		f.States = append(f.States, check.NodeState{Node: inc.m.name, State: inc.node.State()})
	}
	f.MultiSearches = sc.w.player.MultiSearches()
	// The wiretap covers the traffic of all clusters, so only the local one reports its findings.
	var wiretap *netsim.Search
	if sc.remote == nil {
		wiretap = sc.w.wiretap
	}
	f.Wire = sc.w.player.Principals.Sightings(wiretap, time.Now().Add(-sc.w.player.Now()))
	return f
}

// countersOf returns the permits, statistics and search outcomes of one instance of a node, for the
// invariant checks.
func countersOf(inc *incarnation) check.Incarnation {
	stats, err := inc.node.Throttle().Stats(nil)
	return check.Incarnation{
		Node:          inc.m.name,
		Number:        inc.number,
		Running:       inc.node.Coordinator().Running(),
		Entries:       inc.node.Throttle().Entries(),
		Permits:       inc.node.Throttle().Permits(),
		ReleasedAgain: inc.node.Throttle().ReleasedAgain(),
		Stats:         stats,
		StatsErr:      err,
		Outcomes:      inc.node.Coordinator().Outcomes(),
		IdleBuckets:   inc.idleBuckets,
	}
}
