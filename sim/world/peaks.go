package world

import (
	"sync"

	"github.com/wlmsim/wlmsim/cluster/probe"
)

// peaks is a hook that tracks the highest number of local permits that any one bucket has held, for
// each node and group. It also notes which groups have used shared permits.
type peaks struct {
	mu      sync.Mutex
	highest map[peakKey]int

	shared sync.Map // The keys are the IDs of the groups that were granted a shared permit.
}

type peakKey struct{ node, group string }

// Reach updates the peaks when a search acquires a permit. It implements [probe.Hook].
func (p *peaks) Reach(e probe.Event) {
	if e.Step == probe.SharedGrant {
		p.shared.Store(e.Group, true)
	}
	if e.Step != probe.Acquired {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.highest == nil {
		p.highest = map[peakKey]int{}
	}
	key := peakKey{e.Node, e.Group}
	p.highest[key] = max(p.highest[key], e.Held)
}

func (p *peaks) peak(node, group string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.highest[peakKey{node, group}]
}
