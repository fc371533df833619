package world

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/netsim"
)

// finalFacts has, for each cluster, what the invariant checks need besides the events, such as the nodes' counters
// at the end of the history; see [scenarioCluster.facts].
type finalFacts map[*scenarioCluster]*check.Facts

// maxRereads bounds how many times [world.endWithFacts] rereads the nodes' counters, in case a test's goroutines
// never stop searching.
const maxRereads = 100

// endWithFacts stops recording events, and returns the nodes' counters and states as they were at that moment.
//
// The checks compare the nodes' counters with their events, so both must describe the same moment. But a counter
// can change even in a settled cluster, when a request arrives whose sender has given up. So the facts are read as
// with a seqlock: if anything has happened since [world.settle] began the [quietPeriod], the run settles again and
// rereads them.
//
// A sleep gives the nodes time to report what they have done. But a test's own goroutines can keep the simulated
// clock from advancing, so endWithFacts adds that sleep only if it has seen a search that is running or has no
// response, or a shared permit that the events do not explain.
func (w *world) endWithFacts(took time.Duration, unsettled error) finalFacts {
	facts := w.readFacts(took, unsettled)
	for range maxRereads {
		if unsettled != nil {
			break
		}
		// If a node may still be busy, give it time to report its events, because a node changes a counter first
		// and reports the event afterwards. If no event follows, the node has a bug. The facts are then returned
		// as they are, so that the invariant checks find that bug.
		wasBusy := facts.haveRunningSearch() || w.record.lacksEvents(facts)
		if wasBusy {
			time.Sleep(w.reportBound())
		}
		if w.record.endIfQuiet() {
			return facts
		}
		unsettled = w.settle()
		// Check the test's own limiters for leaks again if a search may have been running. Such a search spoils
		// the earlier count of free permits, and can leak a permit itself. Do not repeat the check on idle nodes,
		// because it takes time. A test that searches periodically would start a search in that time, and so
		// disturb every [quietPeriod].
		if wasBusy {
			w.probeLimiters()
		}
		facts = w.readFacts(took, unsettled)
	}
	w.record.end()
	return facts
}

// reportBound returns how long a node may take to report an event after it has acted. A simulated clock advances
// only once all goroutines are blocked, so a nanosecond is enough there.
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
	sc.w.reporter.ResolveReceipts()
	f := &check.Facts{
		Incarnations: []check.Incarnation{}, States: []check.NodeState{}, Operations: sc.groupOps.list(),
		Settle: &check.Settle{Bound: sc.settleBound(), Took: took, Err: unsettled},
	}
	if o := &sc.w.options; o.FailOnNeedlessDenial {
		f.FailOnNeedlessDenial, f.ClockRanEarly = true, o.ClockRanEarly != nil && o.ClockRanEarly()
	}
	for _, m := range sc.members.List() {
		for _, inc := range m.all() {
			f.Incarnations = append(f.Incarnations, countersOf(inc))
		}
	}
	for _, inc := range running(sc.expectedMembers()) {
		f.States = append(f.States, check.NodeState{Node: inc.m.name, State: inc.node.State()})
	}
	f.MultiSearches = sc.w.reporter.MultiSearches()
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
	orphans, _ := inc.orphans.orphans()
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
		Orphans:       orphans,
	}
}
