package world

import (
	"maps"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
)

// finalFacts has the facts of each cluster at the end of the history.
type finalFacts map[*scenarioCluster]*check.Facts

// maxRereads bounds how often the facts are read again, in case a test's goroutines never stop searching.
const maxRereads = 10

// endWithFacts ends the history, and returns facts that describe the same moment.
//
// The checks compare an owner's count of shared permits with its events. That count can change even in a settled
// cluster, as when a request that has timed out arrives after all. The run cannot simply wait for the other threads,
// because a test's own goroutines can keep the clock from advancing. So it reads optimistically, as with a seqlock: if
// an owner has granted or freed a permit meanwhile, the cluster settles again and the read is repeated.
func (w *world) endWithFacts(took time.Duration, unsettled error) finalFacts {
	facts := w.readFacts(took, unsettled)
	for range maxRereads {
		if unsettled != nil {
			break
		}
		// An owner changes its count first, and reports that afterwards. If no report follows, the difference is a bug,
		// and the checks get these facts.
		if w.record.differsFrom(facts) {
			time.Sleep(w.reportBound())
		}
		if w.record.endUnlessGrantsChanged() {
			return facts
		}
		unsettled = w.settle()
		facts = w.readFacts(took, unsettled)
	}
	w.record.end()
	return facts
}

// reportBound is how long an owner may take to report a change of its count. A simulated clock advances only after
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

// recordedGrants is the history's account of the shared permits. The recorder's mutex guards it.
type recordedGrants struct {
	open    map[ownedGroup]int // permits that were granted and not freed; no entry is 0
	changed bool               // whether open has changed since [recorder.watchGrants]
}

// ownedGroup identifies the shared permits that one instance of a node has granted for one group.
type ownedGroup struct {
	owner       string
	incarnation int
	group       string
}

func (g *recordedGrants) observe(e *history.Event) {
	if g == nil {
		return
	}
	key := ownedGroup{e.Node, e.Incarnation, e.Group}
	switch probe.Step(e.Kind) {
	case probe.SharedGrant:
		g.open[key]++
	case probe.SharedReturn:
		g.open[key]--
	default:
		return
	}
	g.changed = true
	if g.open[key] == 0 {
		delete(g.open, key)
	}
}

// watchGrants begins the period in which a grant or a release prevents [recorder.endUnlessGrantsChanged].
func (r *recorder) watchGrants() {
	if r.grants == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.grants.changed = false
}

// endUnlessGrantsChanged is like [recorder.end], but does nothing if a shared permit has been granted or freed since
// [recorder.watchGrants]. It reports whether the history has ended.
func (r *recorder) endUnlessGrantsChanged() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.grants == nil || !r.grants.changed {
		r.ended = true
	}
	return r.ended
}

// differsFrom reports whether the history and the owners disagree on the numbers of shared permits.
func (r *recorder) differsFrom(facts finalFacts) bool {
	if r.grants == nil {
		return false
	}
	counted := facts.sharedPermits()
	r.mu.Lock()
	defer r.mu.Unlock()
	return !maps.Equal(r.grants.open, counted)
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
