package gossip

import "time"

// This file handles the broken connections that a [Network] reports. A break is a reason to ask the peer, and
// never a verdict: a healthy peer responds, and keeps handling its requests.

// A process that is ending can close its connections before its listener, so the first ping after a break
// may be accepted and lost. It is therefore sent up to breakPings times, breakPingInterval apart.
const (
	breakPings        = 3
	breakPingInterval = 50 * time.Millisecond
)

// connectionBroke pings the peer at an address. The ping needs a new connection, which is refused if the peer's
// process has ended. Without an address, it pings each peer with which a request is open in either direction.
func (g *Gossip) connectionBroke(address string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if address == "" {
		g.unknownBrokenAt = time.Now()
	}
	affected := func(p *peer) bool {
		if address == "" {
			return p.hasCalls() || len(p.handlers) > 0
		}
		return p.address.String() == address
	}
	for _, p := range g.peersLocked(affected) {
		p.brokenAt = time.Now()
		if p.alive() && !p.checkingBreak {
			p.checkingBreak = true
			g.startLocked(func() { g.checkBreak(p) })
		}
	}
}

// checkBreak pings p until it responds or is dead. A peer that stays silent is left to the failure detector.
func (g *Gossip) checkBreak(p *peer) {
	for pings, again := 1, true; again; pings++ {
		responded := g.respondsWithin(p, breakPingInterval)
		g.mu.Lock()
		again = !responded && p.alive() && pings < breakPings
		p.checkingBreak = again
		g.mu.Unlock()
	}
}

// brokeDuringLocked reports whether a connection to the peer of c may have broken while c was pending, or so shortly
// before that the peer had not noticed.
func (g *Gossip) brokeDuringLocked(c *Call) bool {
	since := c.startedAt.Add(-callCheckInterval)
	if lastBreak := g.cfg.Network.LastBreak; lastBreak != nil {
		if at, broken := lastBreak(); broken && at.After(since) {
			return true
		}
	}
	return c.to.brokenAt.After(since) || g.unknownBrokenAt.After(since)
}
