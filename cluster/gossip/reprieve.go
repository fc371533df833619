package gossip

import "time"

// This file keeps healthy members alive when memberlist declares them dead.
//
// memberlist believes any node's claim that a member is dead, and so do its timers when they miss a
// refutation. A node that returns from a partition or a pause brings suspicions of everyone, which are
// up to 24 s old and expire as soon as others repeat them. Healthy nodes would then fail their calls to
// each other until the refutations arrive. So each node pings the member before it accepts the verdict.
//
// Shorter suspicions (memberlist's SuspicionMaxTimeoutMult) would only move the problem to shorter
// partitions, and would let an overloaded node declare the others dead sooner.

// maxReprieve is how long pings alone keep a member alive. Gossip.rejoin fetches a refutation much sooner,
// unless Config.Admit rejects it.
const maxReprieve = 2 * pushPullInterval

// reprieve keeps a member that memberlist has declared dead alive for as long as it responds to pings,
// until memberlist lists it again. It must go on pinging, since memberlist does not probe the dead.
func (g *Gossip) reprieve(p *peer) {
	began := time.Now()
	for g.respondsWithin(p, g.reprieveTimeout(p)) && time.Since(began) < maxReprieve {
		select {
		case <-time.After(g.cfg.Timings.ProbeInterval):
		case <-g.ctx.Done():
			return
		}
		if g.endReprieveIfListed(p) {
			return
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	wasAlive, wasPresent := p.alive(), p.present()
	p.reprieved = false
	if wasPresent && !p.present() {
		g.giveUpLocked(p, wasAlive)
	}
}

func (g *Gossip) endReprieveIfListed(p *peer) (ended bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	p.reprieved = !p.listed
	return p.listed
}

// reprieveTimeout returns how long a member that memberlist has declared dead may take to respond to a ping.
//
// A member that has really failed has been silent for the whole suspicion time. The timeout delays its
// detection, so it is short: a ping and its response take three round trips if each needs a new connection.
// A member that was heard from more recently gets as long as for a probe, which allows for retransmissions.
func (g *Gossip) reprieveTimeout(p *peer) time.Duration {
	t := g.cfg.Timings
	g.mu.Lock()
	silence := time.Since(p.lastSeen)
	g.mu.Unlock()
	if silence < time.Duration(t.SuspicionMult)*t.ProbeInterval {
		return t.ProbeInterval
	}
	return min(t.ProbeInterval/10+3*g.RoundTrip(p.name), t.ProbeInterval)
}
