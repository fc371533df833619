package timeline

import (
	"fmt"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/narration"
	"github.com/wlmsim/wlmsim/sim/internal/report/nodestate"
	"github.com/wlmsim/wlmsim/wlm"
)

const (
	// notableDelay is the shortest delay between a release and the freeing of its permit that a row mentions.
	notableDelay = time.Second
	// releaseTimeout is how long a coordinator waits for the response to a release. After that time, it does not
	// send the release again. The value is a copy of sharedTimeout in package sim/node.
	releaseTimeout = 30 * time.Second
)

// releases finds out what became of the release of each shared permit. A history has no event for that
// message, so the evidence is when the bucket's owner freed the permit.
type releases struct {
	events   *history.List
	narrator *narration.Narrator
	permits  map[*nodestate.Permit]*sharedPermit
	// faultEnds has the times at which a fault ended, and so may have let a waiting message through.
	faultEnds []time.Duration
	settled   bool // The history reaches to the end of the run, when no message is in flight.
}

// sharedPermit has the times of a shared permit's events. A time is nil if the history has no such event.
type sharedPermit struct{ granted, released, freed *time.Duration }

func findReleases(events *history.List, narrator *narration.Narrator) *releases {
	rs := &releases{events: events, narrator: narrator, permits: map[*nodestate.Permit]*sharedPermit{}}
	for i := range events.Len() {
		e, permit := events.Event(i), narrator.Permit(i)
		switch kind := probe.Step(e.Kind); {
		case kind == history.FaultEnd:
			rs.faultEnds = append(rs.faultEnds, e.At)
		case kind == history.Settled:
			rs.settled = true
		case permit == nil:
		case kind == probe.SharedGrant:
			rs.permits[permit] = &sharedPermit{granted: new(e.At)}
		case kind == probe.Released && rs.permits[permit] != nil:
			rs.permits[permit].released = new(e.At)
		case kind == probe.SharedReturn:
			rs.permits[permit].freed = new(e.At)
		}
	}
	return rs
}

// isLost reports whether the history shows that the release of a shared permit has never reached the bucket's
// owner. In doubt, it returns false. After a lost release, the owner keeps counting the permit. Once the permit is
// as old as [wlm.SharedTTL], the owner can ask the coordinator whether it is still in use, and free it.
func (rs *releases) isLost(permit *nodestate.Permit) bool {
	p := rs.permits[permit]
	switch {
	case p == nil || p.released == nil:
		return false
	case p.freed == nil:
		return rs.settled && !permit.CountedBy.Down
	}
	mayHaveHeldItUp := func(end time.Duration) bool { return end <= *p.freed && *p.freed-end < releaseTimeout }
	return *p.freed-*p.granted >= wlm.SharedTTL && *p.freed-*p.released > releaseTimeout &&
		!slices.ContainsFunc(rs.faultEnds, mayHaveHeldItUp)
}

// describe returns the clause for an event in which a search releases a shared permit.
func (rs *releases) describe(i int) clause {
	const releases = "releases its shared permit"
	permit := rs.narrator.Permit(i)
	p := rs.permits[permit]
	if p == nil { // The owner is this node, or has dropped the permit already.
		return clause{words: releases}
	}

	owner := permit.CountedBy
	lost := clause{interest: wrongDecision, wrong: true}
	switch {
	case rs.isLost(permit) && p.freed == nil:
		lost.words = fmt.Sprintf("%s, but the release is lost: %s counts the permit until the run ends", releases, owner.Node)
		return lost
	case rs.isLost(permit):
		lost.words = fmt.Sprintf("%s, but the release is lost: %s counts the permit for another %s", releases, owner.Node, shortTime(*p.freed-*p.released))
		return lost
	case p.freed == nil && owner.Down:
		return clause{words: fmt.Sprintf("%s, but %s counts the permit until that node goes down", releases, owner.Node)}
	case p.freed != nil && *p.freed-*p.released >= notableDelay:
		return clause{words: fmt.Sprintf("%s, but %s counts the permit for another %s", releases, owner.Node, shortTime(*p.freed-*p.released))}
	}
	return clause{words: releases}
}

// isOwnBucket reports whether the owner in an event is also the coordinator of the permit's search.
func (rs *releases) isOwnBucket(i int) bool {
	return rs.events.Event(i).Node == rs.events.Event(i).Detail
}

// describeReturn returns the words for an event in which an owner frees a shared permit. It returns "" if the
// owner is the search's own coordinator, since the row of the search's release already covers that.
func (rs *releases) describeReturn(i int) string {
	switch e := rs.events.Event(i); {
	case rs.isOwnBucket(i):
		return ""
	case rs.isLost(rs.narrator.Permit(i)):
		return fmt.Sprintf("reclaims the shared permit of search %q, whose release was lost", e.Search)
	case rs.narrator.Permit(i) != nil && rs.narrator.Permit(i).Late:
		return fmt.Sprintf("frees a shared permit that it granted too late for search %q", e.Search)
	default:
		return fmt.Sprintf("frees the shared permit of search %q", e.Search)
	}
}
