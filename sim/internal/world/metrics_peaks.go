package world

import (
	"sync"

	"github.com/wlmsim/wlmsim/cluster/probe"
)

// peaks tracks, for each node and group, the most permits of node_limit that any one bucket has had
// in use at once. It also notes which groups have used permits of shared_limit, since those are not
// counted.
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
