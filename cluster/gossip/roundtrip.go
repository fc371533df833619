package gossip

import (
	"cmp"
	"time"
)

// RoundTrip estimates the round-trip time to a member, erring on the high side. For a member that has
// not been measured yet, it returns the highest estimate of any member, or Timings.ProbeTimeout if none
// has been measured.
func (g *Gossip) RoundTrip(name string) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	if p := g.members[name]; p != nil && p.roundTrip > 0 {
		return p.roundTrip
	}
	var slowest time.Duration
	for _, p := range g.members {
		slowest = max(slowest, p.roundTrip)
	}
	return cmp.Or(slowest, g.cfg.Timings.ProbeTimeout)
}

// observeRoundTripLocked records how long a ping took. The estimate rises at once and decays slowly.
func (g *Gossip) observeRoundTripLocked(p *peer, took time.Duration) {
	p.roundTrip = max(took, p.roundTrip-p.roundTrip/8, time.Nanosecond)
}
