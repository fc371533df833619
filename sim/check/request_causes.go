package check

import (
	"time"

	"github.com/wlmsim/wlmsim/sim/history"
)

// failedRequest is a coordinator's request to an owner or a data node that has timed out, or has ended with an error.
type failedRequest struct {
	from, to string // to is "" if the run does not show where the request went.
	// The request was in flight at some time between sentAt and failedAt. If its own times are unknown, these are
	// the arrival and the end of its search.
	sentAt, failedAt time.Duration
}

// requestCauses tells whether a failed request has a cause that affects its sender, its receiver or the link between
// them. The excuses with which the checks combine it hold for the whole cluster. Without this type, a slow disk on
// an unused coordinator would therefore excuse the failures of a broken owner.
//
// A check must use requestCauses only as an extra condition for an excuse that has its own beginning and end. On
// its own it would excuse too much, because it never forgets an absence, and because it believes the failure
// detection of the nodes under test.
//
// model.mu guards all fields.
type requestCauses struct {
	// everywhere is true if any request between any two nodes may fail. That is so if the network or the delays
	// that the scenario configures can make requests fail (see [canBreakContact]), and in a live run. It is also so
	// once an exploration has let time pass while it held messages.
	everywhere bool
	// faults has the injected faults for which [canBreakContact] is true.
	faults   outages
	absences absences
}

func (c *requestCauses) observe(e *history.Event) {
	c.absences.observe(e, e.At)
	switch e.Kind {
	case history.Configured:
		c.everywhere = c.everywhere || canBreakContact(e.Fault)
	case history.TimePassed:
		c.everywhere = true
	case history.FaultBegin, history.FaultEnd:
		if canBreakContact(e.Fault) {
			c.faults.observe(e, e.At)
		}
	}
}

// hasOwnCause reports whether something at a request's sender, at its receiver or on their link explains why the
// request failed. One cause is that either node has ever been absent; see [absences]. The other is a fault between
// the two nodes, during the request or in the [rejoinBound] before it. The result is also true if the receiver is
// unknown, or if c.everywhere is set.
func (c *requestCauses) hasOwnCause(r failedRequest) bool {
	if c.everywhere || r.to == "" {
		return true
	}
	if c.absences.wasAbsent(r.from, r.failedAt) || c.absences.wasAbsent(r.to, r.failedAt) {
		return true
	}
	liesBetween := func(f history.Fault) bool { return isBetween(f, r.from, r.to) }
	return c.faults.anyDuring(r.sentAt-rejoinBound(len(c.absences.started)), r.failedAt, liesBetween)
}

// rejoinBound returns how long two nodes may take to find each other after a fault between them, in a cluster of the
// given size. That is [recoveryBound] for up to 16 nodes, and 20 s more for every further eight.
//
// A node tries to contact the members that it has lost in rounds, up to eight members per round. With gossip's
// default timings, a round can take 10 s if one of them does not respond. Two nodes may need two contacts to agree
// again, so the bound allows for two passes through all members, plus two more rounds.
func rejoinBound(nodes int) time.Duration {
	const (
		membersPerRound = 8                // rejoinAtOnce in package gossip
		longestRound    = 10 * time.Second // the default of Timings.Stream in package gossip
	)
	roundsPerPass := (nodes + membersPerRound - 1) / membersPerRound
	return max(recoveryBound, time.Duration(2*roundsPerPass+2)*longestRound)
}
