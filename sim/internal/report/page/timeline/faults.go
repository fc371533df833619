package timeline

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/result"
)

const stillInForce = time.Duration(math.MaxInt64)

// outages follows the faults that can lose a message.
type outages struct {
	links []linkOutage
	down  map[string]time.Duration // until when each node was last down
}

type linkOutage struct {
	fault history.Fault
	until time.Duration
}

func (o *outages) observe(e *history.Event) {
	switch e.Kind {
	case history.NodeCrashed, history.NodeStopped:
		o.down[e.Node] = stillInForce
	case history.NodeStarted:
		if _, wasDown := o.down[e.Node]; wasDown {
			o.down[e.Node] = e.At
		}
	case history.FaultBegin:
		if e.Fault.Kind == history.LinkLoss {
			o.links = append(o.links, linkOutage{e.Fault, stillInForce})
		}
	case history.FaultEnd:
		isThis := func(l linkOutage) bool { return l.until == stillInForce && l.fault == e.Fault }
		if i := slices.IndexFunc(o.links, isThis); i >= 0 {
			o.links[i].until = e.At
		}
	}
}

// between reports whether a message's recipient was down, or behind a link that loses packets, at any time since
// the message was sent.
func (o *outages) between(m *Message) bool {
	if until, wasDown := o.down[m.To]; wasDown && until > m.Sent {
		return true
	}
	return slices.ContainsFunc(o.links, func(l linkOutage) bool {
		if l.until <= m.Sent {
			return false
		}
		sides := l.fault.Nodes
		from, to := sides.Of(m.From), sides.Of(m.To)
		return sides == "" || from >= 0 && to >= 0 && from != to
	})
}

// faultsOf returns the faults in a history. A fault that has no event for its end, such as a leave, lasts until
// its node has stopped or crashed.
func faultsOf(events *history.List) (faults []result.Change) {
	usedEnds := map[uint64]bool{}
	for i := range events.Len() {
		begin := events.Event(i)
		if begin.Kind != history.FaultBegin {
			continue
		}
		end := findEvent(events, i, func(e history.Event) bool {
			return e.Kind == history.FaultEnd && e.Node == begin.Node && e.Detail == begin.Detail && !usedEnds[e.Seq]
		})
		if end < 0 {
			end = findEvent(events, i, func(e history.Event) bool {
				return (e.Kind == history.NodeStopped || e.Kind == history.NodeCrashed) && e.Node == begin.Node
			})
		}
		if end < 0 {
			end = events.Len() - 1
		}
		usedEnds[events.Event(end).Seq] = true

		description := begin.Detail
		if !strings.Contains(description, begin.Node) {
			description = begin.Node + ": " + description
		}
		faults = append(faults, result.Change{From: begin.At.Seconds(), To: events.Event(end).At.Seconds(), Description: description})
	}
	return faults
}
