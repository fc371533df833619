package world

import (
	"maps"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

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

// grantsDifferFrom reports whether the history and the owners disagree on the numbers of shared permits.
func (r *recorder) grantsDifferFrom(facts finalFacts) bool {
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
