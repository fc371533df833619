package player

import (
	"slices"
	"time"
)

// FaultMemory is how long the player remembers a fault after its end.
const FaultMemory = 10 * time.Second

// RecentFaults returns the faults that are in force, or that ended less than maxAge ago. maxAge must not exceed
// [FaultMemory], because older faults are forgotten.
func (p *Player) RecentFaults(maxAge time.Duration) []*Fault {
	recent := slices.Clone(p.faults.List())
	for _, f := range p.endedFaults.List() {
		if p.Now()-f.endedAt < maxAge {
			recent = append(recent, f)
		}
	}
	return recent
}

// rememberEnded stores a fault that is ending, so that [Player.RecentFaults] can still return it. It forgets the
// faults that ended too long ago to matter.
func (p *Player) rememberEnded(one *Fault) {
	one.endedAt = p.Now()
	for _, old := range p.endedFaults.List() {
		if one.endedAt-old.endedAt >= FaultMemory {
			p.endedFaults.Remove(old)
		}
	}
	p.endedFaults.Add(one)
}
