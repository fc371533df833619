package followers

import (
	"errors"

	"github.com/wlmsim/wlmsim/cluster/gossip"
)

// Check is the request with which the leader checks that a member responds. It also carries the
// leader's view: which members it considers alive. Nodes of different releases exchange it as JSON.
type Check struct {
	Term uint64
	// Number increases within a term whenever the leader's member list changes. Checks can arrive out of
	// order, so the receiver uses Number to recognize the newest list.
	Number int
	// Members says, by name, which members the leader considers alive. It is left out if the receiver
	// has already acknowledged the same list.
	Members map[string]MemberView `json:",omitempty"`
}

// MemberView says whether the leader considers a member alive. Started is the start time of the member's
// process, so that the entry does not apply to the member after a restart.
type MemberView struct {
	Started int64
	Alive   bool
}

// Passed reports whether the checked node has responded, even if only that it is too busy.
func Passed(err error) bool { return err == nil || errors.Is(err, gossip.ErrBusy) }

func (c *Check) isNewerThan(other *Check) bool {
	return c.Term > other.Term || c.Term == other.Term && c.Number > other.Number
}

// livenessOf returns whether the leader considers m alive or dead. The result is undecided if the
// leader's list lacks m's process, for example because m has left, or the leader has restarted and not
// heard of m since.
func (c *Check) livenessOf(m gossip.Member) gossip.Liveness {
	switch view, known := c.Members[m.Name]; {
	case !known || view.Started != m.Started:
		return gossip.LivenessUndecided
	case view.Alive:
		return gossip.LivenessAlive
	}
	return gossip.LivenessDead
}
